// @ts-check
// Code that protects a service with one of the packages in sdk/. Each asks a node about each request, as a gateway does.
import { literal } from '../clients/snippets.js';

const NODES = 'List this URL for each node of the cluster.';
const NO_CALLER = 'if the request has passed without a valid token, as on a public route.';

/** @param {string} api @param {string} url */
const node = (api, url) => `// The package is in no registry. Build it from Quorate's sources:
//   npm pack /path/to/quorate/sdk/node && npm install ./quorate-sdk-*.tgz
import { protectServer } from "quorate-sdk";

// app is your application, such as one of Express. For Fastify, see docs/guides/sdk.md.
const server = protectServer(app.listen(8000), {
  api: ${literal(api)},
  nodes: [${literal(url)}], // ${NODES}
});

// Handlers get request.caller. It is null ${NO_CALLER}`;

/** @param {string} api @param {string} url */
const python = (api, url) => `# The package is in no registry. Build it from Quorate's sources:
#   pip wheel --no-deps /path/to/quorate/sdk/python && pip install ./quorate_sdk-*.whl
from quorate_sdk import Protect

# app is your FastAPI or Starlette application. Add this middleware last. For Flask and Django, see docs/guides/sdk.md.
app.add_middleware(
    Protect,
    api=${literal(api)},
    nodes=[${literal(url)}],  # ${NODES}
    on_preflight="respond",
)

# Handlers get request.state.caller. It is None ${NO_CALLER}`;

/** @param {string} api @param {string} url */
const go = (api, url) => `// The module is in no registry. Copy sdk/go of Quorate's sources to third_party/quorate, and run:
//   go mod edit -replace quorate.example/quorate=./third_party/quorate && go mod tidy
package main

import (
	"net/http"

	"quorate.example/quorate"
)

// Handlers call quorate.CallerFrom(r.Context()).
// Its second result is false ${NO_CALLER}
func serve(router http.Handler) error {
	protect := quorate.Must(quorate.Protect(quorate.Config{
		API:   ${literal(api)},
		Nodes: []string{${literal(url)}}, // ${NODES}
	}))
	return http.ListenAndServe(":8000", protect(router))
}`;

/** @param {string} api @param {string} url */
const springBoot = (api, url) => `# The starter is in no registry. Install it from Quorate's sources:
#   mvn --file /path/to/quorate/sdk/java install
# Then add the dependency quorate:quorate-spring-boot-starter, and these lines to application.properties.
quorate.api=${api}
# ${NODES}
quorate.nodes=${url}

# Handlers get @AuthenticationPrincipal Caller. It is null ${NO_CALLER}
# If you have a SecurityFilterChain of your own, add a QuorateConfigurer to it: see docs/guides/spring-boot.md.`;

/** Returns the snippets by title. @param {string} api its name @param {string} url of the realm's endpoints */
export const packages = (api, url) => ({
  'Node.js': node(api, url),
  'Python': python(api, url),
  'Go': go(api, url),
  'Spring Boot': springBoot(api, url),
});
