// A journey for the tables of this folder: what its node knows, and the users of its realm.

/** Libraries by name. */
const libraries = {
  sum: "exports.count = 0; exports.add = function (a, b) { return a + b; }; // the end",
  twice: "var add = require('sum').add; module.exports = (n) => add(n, n);",
};

/** Answers to what scripts ask. */
const answers = {
  library: ({ name }, host) => libraries[name] ?? host.ask("no"),
  user: ({ name }) => (name === "ann" ? { id: name, name, universalId: "id=ann", realm: "o=alpha", type: "user" } : null),
  openidm: ({ method, id }) => {
    const ann = { mail: "ann@example.com", sn: "Lee" };
    if (method === "query") return { value: { result: [ann] } };
    return { value: id === "ann" ? ann : null };
  },
  attributes: () => ({ mail: ["ann@example.com"], sn: ["Lee"] }),
};

const input = {
  script: { id: "1", name: "Decide", levels: [] },
  realm: "/alpha",
  classes: { allowed: ["*"], forbidden: [] },
  state: {
    shared: { username: "ann", objectAttributes: { mail: "ann@example.com" }, n: 1 },
    secure: { password: "old" },
    transient: { password: "secret", objectAttributes: { password: "secret" } },
  },
  callbacks: [],
  headers: { "User-Agent": ["Firefox"], "X-Forwarded-For": ["192.0.2.1"] },
  parameters: { service: ["Login"] },
  cookies: { theme: "dark" },
  cookieName: "iPlanetDirectoryPro",
  existingSession: { UserToken: "ann" },
};

/** Leaves out what is empty, so that rows show what a script has done. */
function brief(result) {
  const isEmpty = (value) => value === null || (typeof value === "object" && Object.keys(value).length === 0);
  return Object.fromEntries(Object.entries(result).filter(([, value]) => value !== undefined && !isEmpty(value)));
}

/** Opens a context with this journey, and with `more` in its input. */
export const given =
  (context, more = {}) =>
  (_, host) => {
    const ask = (name, question) => answers[name](question, host);
    const { globals, result } = context.open({ ...input, ...more }, { ...host, ask });
    return { globals, result: (value, script) => brief(result(value, script)) };
  };
