/**
 * The Lua part of scripts: the functions that Redis provides, without access to anything else. All
 * scripts share one Lua state, and must not leave anything behind for the next one: shared tables
 * are visible only through read-only proxies.
 */
export const PRELUDE = `
local command, arguments, answer, failed, sha1hex, native, installLibrary = ...
local type, tostring, error, select, unpack = type, tostring, error, select, unpack
local xpcall, plainPcall, loadstring, setfenv = xpcall, pcall, loadstring, setfenv
local getinfo, format, gsub, concat = debug.getinfo, string.format, string.gsub, table.concat
-- The locals above keep Lua's own functions, which are faster than their replacements.
installLibrary()

local function readonly(members)
  local function refuse() error('Attempt to modify a readonly table', 2) end
  return setmetatable({}, { __index = members, __newindex = refuse, __metatable = false })
end

string.dump = nil
getmetatable('').__metatable = false
debug.setmetatable(cjson.null, {
  __tostring = function() return 'userdata: (nil)' end, __metatable = false,
})

local function load(source, name)
  if source:byte() == 27 then return nil, 'bytecode is not taken' end
  return loadstring(source, name)
end

local function ask(...)
  local count = select('#', ...)
  if count == 0 then
    return { err = 'ERR Please specify at least one argument for this redis lib call' }
  end
  local words = { ... }
  for at = 1, count do
    if type(words[at]) == 'number' then words[at] = format('%.17g', words[at])
    elseif type(words[at]) ~= 'string' then
      return { err = 'ERR Lua redis lib command arguments must be strings or integers' }
    end
  end
  return command(unpack(words, 1, count))
end

-- native() prevents a tail call, so the script keeps its stack frame and an error can name its line.
local redis = {
  pcall = ask,
  call = native(function(...)
    local reply = ask(...)
    if type(reply) == 'table' and reply.err then error(reply) end
    return reply
  end),
  error_reply = function(text)
    if type(text) ~= 'string' then return { err = 'ERR wrong number or type of arguments' } end
    text = gsub(text, '^-', '')
    return { err = text:find(' ', 1, true) and text or 'ERR ' .. text }
  end,
  status_reply = function(text)
    if type(text) ~= 'string' then return { err = 'ERR wrong number or type of arguments' } end
    return { ok = text }
  end,
  sha1hex = native(function(...)
    if select('#', ...) ~= 1 then error({ err = 'ERR wrong number of arguments' }) end
    return sha1hex(...)
  end),
  log = function() end,
  replicate_commands = function() return true end,
  set_repl = function() end,
  breakpoint = function() return false end,
  debug = function() end,
  LOG_DEBUG = 0, LOG_VERBOSE = 1, LOG_NOTICE = 2, LOG_WARNING = 3,
  REPL_NONE = 0, REPL_AOF = 1, REPL_SLAVE = 2, REPL_REPLICA = 2, REPL_ALL = 3,
  REDIS_VERSION = '7.0.15', REDIS_VERSION_NUM = 0x7000f,
}

for setting in ('decode_invalid_numbers decode_max_depth encode_invalid_numbers encode_keep_buffer '
  .. 'encode_max_depth encode_number_precision encode_sparse_array new'):gmatch('%S+') do
  cjson[setting] = function()
    error('this server has no cjson.' .. setting .. ': cjson always has its default settings', 2)
  end
end

local library = {
  redis = readonly(redis), cjson = readonly(cjson), bit = readonly(bit),
  string = readonly(string), table = readonly(table), math = readonly(math),
  coroutine = readonly(coroutine),
  assert = assert, error = error, ipairs = ipairs, next = next, pairs = pairs,
  rawequal = rawequal, rawget = rawget, select = select, tonumber = tonumber,
  tostring = tostring, type = type, unpack = _G.unpack, xpcall = xpcall,
  getmetatable = getmetatable, setmetatable = setmetatable, gcinfo = gcinfo,
  _VERSION = _VERSION, loadstring = load,
}
local globals = readonly(library)
library._G = globals
function library.rawset(list, key, value)
  if getmetatable(list) == false then error('Attempt to modify a readonly table', 2) end
  return rawset(list, key, value)
end
function library.collectgarbage(what) return what == 'count' and gcinfo() or 0 end
function library.load(next, name)
  local pieces = {}
  for piece in next do
    if piece == '' then break end
    pieces[#pieces + 1] = piece
  end
  return load(concat(pieces), name or '=(load)')
end
local function outcome(isDone, ...)
  if isDone then return true, ... end
  local problem = ...
  return false, type(problem) == 'table' and type(problem.err) == 'string' and problem.err or problem
end
function library.pcall(...) return outcome(plainPcall(...)) end
setmetatable(library, { __index = function(_, name)
  error("Script attempted to access nonexistent global variable '" .. tostring(name) .. "'", 2)
end })

local function explained(problem)
  local level, frame = 2
  repeat
    frame = getinfo(level, 'Sl')
    level = level + 1
  until frame == nil or frame.source == '@user_script'
  local text = type(problem) == 'table' and problem.err or 'ERR ' .. tostring(problem)
  return { text = tostring(text), line = frame and frame.currentline or 0 }
end

local compiled, count = {}, 0
local function run(sha, source, shouldRun)
  local script = compiled[sha]
  if script == nil then
    local problem
    script, problem = load(source, '@user_script')
    if script == nil then
      return failed('ERR Error compiling script (new function): ' .. problem, 0, true)
    end
    if count == 500 then compiled, count = {}, 0 end
    compiled[sha], count = script, count + 1
  end
  if not shouldRun then return end
  local isDone, problem = xpcall(function()
    library.KEYS, library.ARGV = arguments()
    answer((script()))
  end, explained)
  if isDone then return end
  if type(problem) ~= 'table' then problem = explained(problem) end
  failed(problem.text, problem.line)
end
setfenv(0, globals)
return run
`;
