-- A Fluent Bit filter that selects ztunnel's lines about connections and policy decisions.
--
-- It passes lines unchanged and never looks at their messages: the agent parses them, and counts
-- those that it does not understand. Attributes never come from a line, so a line cannot forge its
-- origin.

local DROP = -1
local REPLACE_RECORD = 2 -- Keeps the timestamp.

-- The text format leaves out the prefix "ztunnel::".
local SCOPES = { ["access"] = true, ["ztunnel::state"] = true, ["state"] = true }

local NODE_NAME = os.getenv("NODE_NAME")

-- Returns the scope of a line in JSON, or of "TIME <tab> LEVEL <tab> SCOPE[:SPAN…] <tab> …".
local function scope_of(line)
  if line:find("^{") then
    return line:match('"scope"%s*:%s*"([^"]*)"')
  end
  local column = line:match("^%S+\t%a+\t([^\t]+)")
  return column and (column:match("^(.-[^:]):[^:]") or column)
end

local function is_selected(line)
  local scope = scope_of(line)
  if scope then
    return SCOPES[scope]
  end
  -- An entry in an unknown format is passed, so that the agent reports it. Other lines continue an
  -- entry, such as the configuration that ztunnel prints at its start.
  return line:find("^{") or line:find("^%d%d%d%d%-")
end

function select_line(_, timestamp, record)
  if type(record.log) ~= "string" or not is_selected(record.log) then
    return DROP, timestamp, record
  end
  return REPLACE_RECORD, timestamp, {
    ["log"] = record.log,
    ["log.file.path"] = record.path,
    ["k8s.node.name"] = NODE_NAME,
  }
end
