// @ts-check
// The first screen: what people come for.
import { to } from './address.js';
import { h, link } from './dom.js';

/** @type {[string, string, string[]][]} */
const TASKS = [
  ['Let one service call another', 'Declare an API with its scopes, and name the clients that may call it.', ['new-api']],
  ['Who may call whom?', 'The service map shows all grants, and marks those that are unused.', ['service-map']],
  ['Why is this allowed, or refused?',
    'Ask a policy set: who, what, which action. See what decided, and try a change before you save it.', ['ask']],
  ['Register a client', 'Four questions, then a command that gets its first token.', ['new-client']],
  ['Help somebody who can’t sign in', 'Status, sessions, second factors and connected applications of a person.', [
    'people',
  ]],
  ['End somebody’s sessions', 'On all nodes at once.', ['sessions']],
  ['What is this token?', 'Paste it here or into the search box: whose it is, what it may do, until when.', ['token']],
  ['Change a script', 'Check it, and run it without effects.', ['scripts']],
  ['How do people sign in?', 'The steps of each journey, and where they lead.', ['journeys']],
  ['Who changed this?', 'The audit trail, earlier versions, and the way back to one.', ['audit']],
  ['Everything else', 'Every collection and setting that the REST API has.', ['everything']],
];

/** @returns {import('./main.js').Screen} */
export const start = () => ({
  title: 'What do you want to do?',
  content: [
    h('ul.tasks',
      TASKS.map(([title, text, path]) => h('li.sheet.detail', h('h2', link(title, to(path))), h('p.hint', text)))),
  ],
});
