-- Reuses permits for envoy-reuse.yaml, by the rules in docs/reference/permit-reuse.md. It has nothing to configure.
--
-- Two filters run this script, and share its state within a worker: `reuse` before the check, and `store` after it.
-- Envoy continues after an error in a script. So this one makes no check of its own, and skips Envoy's as its last step.

local ffi = require("ffi")

-- Most of the time goes to calls into Envoy, which the interpreter makes faster than compiled code does.
jit.off()

local MAX_MILLISECONDS = 500
local MAX_AUTHORIZATION_BYTES = 8192
local MAX_PATH_BYTES = 1024
-- For each worker. It drops all permits at either limit.
local MAX_PERMITS = 10000
local MAX_BYTES = 8 * 1024 * 1024

-- `reuse` sets this request header to the times of both clocks, and the check appends the node's offer.
local OFFER = "x-quorate-reuse"
local IDENTITY = {
  "x-auth-api", "x-auth-subject", "x-auth-subject-type", "x-auth-client", "x-auth-scope", "x-auth-actor", "x-auth-groups",
}
local NEEDS_CHECK = {
  ["dpop"] = true,
  ["access-control-request-method"] = true,
  ["x-http-method-override"] = true,
  ["x-http-method"] = true,
  ["x-method-override"] = true,
  ["upgrade"] = true,
}
local UUID = "^" .. ("xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx"):gsub(".", "%%%0") .. "$"

-- Envoy gives scripts no monotonic clock.
assert(ffi.os == "Linux", "envoy-reuse.lua needs Linux: use envoy.yaml")
ffi.cdef("int clock_gettime(int clock, long *time);")
local CLOCK_REALTIME, CLOCK_MONOTONIC = 0, 1
local timespec = ffi.new("long[2]")

-- For each Authorization: its `permits` by their keys, and when the last of them `ends`.
local tokens = {}
local stored_permits, stored_bytes = 0, 0

local function milliseconds(clock)
  assert(ffi.C.clock_gettime(clock, timespec) == 0)
  return tonumber(timespec[0]) * 1e3 + tonumber(timespec[1]) / 1e6
end

local function if_valid(permit, monotonic, wall)
  if not permit then
    return nil
  end

  -- The monotonic clock stops during a suspend, and the wall clock can be set.
  local age, wall_age = monotonic - permit.monotonic, wall - permit.wall
  return math.min(age, wall_age) >= 0 and math.max(age, wall_age) < permit.duration and permit or nil
end

local function placeholder(segment)
  if #segment <= 20 and segment:find("^%d+$") or segment:find(UUID) then
    return "#"
  end
end

-- Returns the keys of an exact permit and of one for all ids, or nothing if the request is not eligible.
local function keys_of(headers)
  local method, scheme, host, target, needs_check
  for name, value in pairs(headers) do
    if name == ":method" then
      method = value
    elseif name == "x-forwarded-proto" then
      scheme = value
    elseif name == ":authority" then
      host = value
    elseif name == ":path" then
      target = value
    elseif NEEDS_CHECK[name] or name:sub(1, 14) == "sec-websocket-" then
      needs_check = true
    end
  end

  -- Printable ASCII, except space and the placeholder.
  if needs_check or not target or not target:find('^[!"$-~]+$') then
    return
  end

  local path = target:match("^[^?]*")
  if #path > MAX_PATH_BYTES then
    return
  end

  local prefix = method .. "\n" .. scheme .. "\n" .. host .. "\n"
  return prefix .. path, prefix .. path:gsub("[^/]+", placeholder)
end

local function find(headers, monotonic, wall)
  local token = tokens[headers:get("authorization")]
  if not token or token.ends <= monotonic then
    return nil
  end

  local exact, for_ids = keys_of(headers)
  return if_valid(token.permits[for_ids], monotonic, wall) or if_valid(token.permits[exact], monotonic, wall)
end

local function insert(authorization, key, permit)
  local bytes = #authorization + #key
  for index = 1, #IDENTITY do
    bytes = bytes + #(permit.identity[index] or "")
  end

  if stored_permits >= MAX_PERMITS or stored_bytes + bytes > MAX_BYTES then
    tokens, stored_permits, stored_bytes = {}, 0, 0
  end

  stored_permits, stored_bytes = stored_permits + 1, stored_bytes + bytes

  local token = tokens[authorization] or {permits = {}, ends = 0}
  token.permits[key] = permit
  token.ends = math.max(token.ends, permit.monotonic + permit.duration)
  tokens[authorization] = token
end

local steps = {}

function steps.reuse(request)
  local headers = request:headers()
  local monotonic, wall = milliseconds(CLOCK_MONOTONIC), milliseconds(CLOCK_REALTIME)

  local permit = find(headers, monotonic, wall)
  if not permit then
    headers:replace(OFFER, ("%d %d"):format(monotonic, wall))
    return
  end

  -- An earlier filter has removed the caller's headers of these names.
  for index, name in ipairs(IDENTITY) do
    if permit.identity[index] then
      headers:add(name, permit.identity[index])
    end
  end

  request:streamInfo():dynamicMetadata():set("quorate", "reused", true)
end

function steps.store(request)
  local headers = request:headers()

  local monotonic, wall, duration, extent = (headers:get(OFFER) or ""):match("^(%d+) (%d+),([1-9]%d*)(.*)$")
  if not duration or tonumber(duration) > MAX_MILLISECONDS or extent ~= "" and extent ~= ";ids" then
    return
  end

  -- Envoy joins repeated headers with a comma.
  local authorization = headers:get("authorization")
  if not authorization or #authorization > MAX_AUTHORIZATION_BYTES or authorization:find(",", 1, true) then
    return
  end

  local exact, for_ids = keys_of(headers)
  if not exact then
    return
  end

  local permit = {monotonic = tonumber(monotonic), wall = tonumber(wall), duration = tonumber(duration), identity = {}}
  for index, name in ipairs(IDENTITY) do
    permit.identity[index] = headers:get(name)
  end

  insert(authorization, extent == ";ids" and for_ids or exact, permit)
end

function envoy_on_request(request)
  steps[request:filterContext():get("step")](request)
end
