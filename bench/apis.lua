-- Script for wrk, started by apis.mjs: sends prepared requests round-robin, verifies every response, and counts those
-- that arrive in a time window.
--
-- Arguments: a file with HTTP requests, separated by tabs; the text that each response must have in its body, or in its
-- header X-Auth-Scope; the share of the requests to skip at first. When it is ready, it prints a line and reads the
-- start and the end of the window, in Unix time, from standard input.

local ffi = require("ffi")
ffi.cdef("typedef struct { long seconds; long nanoseconds; } timespec; int clock_gettime(int, timespec*);")
local time = ffi.new("timespec")

local function now()
  ffi.C.clock_gettime(0, time)
  return tonumber(time.seconds) + tonumber(time.nanoseconds) / 1e9
end

local function fail(...)
  io.stderr:write(...)
  os.exit(1)
end

local requests, position, expected, from, to = {}
local worker
counted = 0

function setup(thread)
  worker = thread
end

function init(args)
  for message in io.open(args[1]):read("*a"):gmatch("[^\t]+") do requests[#requests + 1] = message end
  expected, position = args[2], math.floor(#requests * args[3])
  io.stdout:write("ready\n")
  io.stdout:flush()
  from, to = io.read("*n", "*n")
end

function request()
  position = position % #requests + 1
  return requests[position]
end

function response(status, headers, body)
  local text = headers["x-auth-scope"] or headers["X-Auth-Scope"] or body
  if status ~= 200 or not text:find(expected, 1, true) then fail("wrong response: ", status, " ", text, "\n") end
  local at = now()
  if at >= from and at < to then counted = counted + 1 end
end

function done(summary)
  for kind, count in pairs(summary.errors) do
    if count > 0 then fail(count, " errors of the kind ", kind, "\n") end
  end
  print("counted " .. worker:get("counted"))
end
