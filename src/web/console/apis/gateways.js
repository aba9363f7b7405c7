// @ts-check
// Gateway configuration for an API: the parts of the files in deploy/gateways that concern Quorate.

/** @param {string} base URL of the API's gateway endpoints @returns {Record<string, string>} */
export function gateways(base) {
  const { origin, pathname } = new URL(base);
  return {
    nginx: `location / {
    auth_request /_quorate;
    auth_request_set $auth_subject $upstream_http_x_auth_subject;
    auth_request_set $auth_client $upstream_http_x_auth_client;
    auth_request_set $auth_scope $upstream_http_x_auth_scope;
    proxy_set_header X-Auth-Subject $auth_subject;
    proxy_set_header X-Auth-Client $auth_client;
    proxy_set_header X-Auth-Scope $auth_scope;
    proxy_pass http://127.0.0.1:8000;   # your API
}

location = /_quorate {
    internal;
    proxy_pass ${origin}${pathname}/forward-auth;
    proxy_pass_request_body off;
    proxy_set_header Content-Length "";
    proxy_set_header X-Forwarded-Method $request_method;
    proxy_set_header X-Forwarded-Uri $request_uri;
    proxy_set_header X-Forwarded-Host $http_host;
    proxy_set_header X-Forwarded-Proto $scheme;
}`,
  };
}
