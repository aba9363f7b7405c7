// Answers messages of the form "client_id session_state".
addEventListener("message", async ({ data, origin, source }) => {
  const answer = (text) => source.postMessage(text, origin);
  const [, client, sent, salt] = /^(.+) ([\w-]+)\.([\w-]+)$/.exec(data) ?? [];
  if (!client || !crypto.subtle) return answer("error");
  const [, state = ""] = /(?:^|; )browser_state=([^;]*)/.exec(document.cookie) ?? [];
  const text = new TextEncoder().encode(`${client} ${origin} ${state} ${salt}`);
  const digest = new Uint8Array(await crypto.subtle.digest("SHA-256", text));
  const hash = btoa(String.fromCharCode(...digest)).replace(/\+/g, "-").replace(/\//g, "_").replace(/=/g, "");
  answer(hash === sent ? "unchanged" : "changed");
});
