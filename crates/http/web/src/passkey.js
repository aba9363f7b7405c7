// Asks the browser for a passkey, and sends its answer with the form. Without this script, the form says `unsupported`.
const place = document.querySelector('[data-passkey]');
const [missing, advice, failed, button] = place.children;
const form = place.closest('form');
const field = form.elements[place.dataset.field];
const question = JSON.parse(place.dataset.passkey);

const bytes = (text) => Uint8Array.from(atob(text), (c) => c.charCodeAt(0));
const numbers = (buffer) => new Int8Array(buffer).toString();
const text = (buffer) => new TextDecoder().decode(buffer ?? new ArrayBuffer());
const credentials = (list) => list.map(({ type, id }) => ({ type, id: Int8Array.from(id) }));
const common = { challenge: bytes(question.challenge), timeout: Number(question.timeout) };

async function register() {
  const { response, id, authenticatorAttachment } = await navigator.credentials.create({
    publicKey: {
      ...common,
      rp: { id: question._relyingPartyId, name: question.relyingPartyName },
      user: { id: new TextEncoder().encode(question.userId), name: question.userName, displayName: question.displayName },
      pubKeyCredParams: question._pubKeyCredParams,
      attestation: question.attestationPreference,
      excludeCredentials: credentials(question._excludeCredentials),
      authenticatorSelection: question._authenticatorSelection,
    },
  });
  return { authenticatorAttachment, parts: [text(response.clientDataJSON), numbers(response.attestationObject), id] };
}

async function authenticate() {
  const { response, id, authenticatorAttachment } = await navigator.credentials.get({
    publicKey: {
      ...common,
      rpId: question._relyingPartyId,
      userVerification: question.userVerification,
      allowCredentials: credentials(question._allowCredentials),
    },
  });
  const { clientDataJSON, authenticatorData, signature, userHandle } = response;
  const parts = [text(clientDataJSON), numbers(authenticatorData), numbers(signature), id, text(userHandle)];
  return { authenticatorAttachment, parts };
}

async function ask() {
  button.hidden = failed.hidden = true;
  advice.hidden = false;
  // Whoever goes on without waiting has no passkey.
  field.value = 'ERROR::AbortError:The user went on without a passkey';
  try {
    const answer = await (question._action === 'webauthn_registration' ? register() : authenticate());
    const { authenticatorAttachment, parts } = answer;
    field.value = JSON.stringify({ authenticatorAttachment, legacyData: parts.join('::') });
    form.requestSubmit();
  } catch (error) {
    field.value = `ERROR::${error.name}:${error.message}`;
    button.hidden = failed.hidden = false;
    advice.hidden = true;
  }
}

if (window.PublicKeyCredential) {
  missing.hidden = true;
  // The way without a passkey is no longer the main one.
  for (const other of form.querySelectorAll('.main')) if (other !== button) other.classList.remove('main');
  button.onclick = ask;
  // After a failure, the page waits for people, or a device that agrees to everything would answer for ever.
  if (document.getElementById('wrong')) button.hidden = false;
  else ask();
}
