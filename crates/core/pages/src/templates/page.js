// Comfort for pages that work without script. It draws no field, and sends no form by itself except one that waits.
for (const button of document.querySelectorAll('.with button')) {
  const field = document.getElementById(button.getAttribute('aria-controls'));
  button.hidden = false;
  button.onclick = () => {
    const shown = field.type === 'text';
    field.type = shown ? 'password' : 'text';
    button.setAttribute('aria-pressed', String(!shown));
  };
  field.form.addEventListener('submit', () => { field.type = 'password'; });
}
for (const button of document.querySelectorAll('[data-copy]')) {
  if (!navigator.clipboard) continue;
  button.hidden = false;
  button.onclick = () => {
    const lines = [...document.getElementById(button.dataset.copy).childNodes].map((part) => part.textContent.trim());
    navigator.clipboard.writeText(lines.filter(Boolean).join('\n'));
  };
}
// A double click sends a form once.
let sent = false;
addEventListener('submit', (event) => { if (sent) event.preventDefault(); else sent = true; });
addEventListener('pageshow', () => { sent = false; });
const press = document.querySelector('[data-press]');
if (press) press.requestSubmit();
const wait = document.querySelector('[data-wait]');
if (wait) {
  const ask = () => (document.hidden ? addEventListener('visibilitychange', ask, { once: true }) : wait.closest('form').requestSubmit());
  setTimeout(ask, wait.dataset.wait * 1000);
}
