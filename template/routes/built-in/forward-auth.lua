-- Asks a service whether a request may pass (ROUTE_FORWARD_AUTH). An answer with a status from 200 to 299 lets it pass, and the client
-- gets any other answer. If this action fails, txn.authenticated stays unset, and the template refuses the request.

-- The answer must fit into HAProxy's buffer.
local body_bytes_max = 8192
local timeout_seconds = 20

local hop_headers = {
	["connection"] = true, ["content-length"] = true, ["expect"] = true, ["keep-alive"] = true, ["te"] = true,
	["transfer-encoding"] = true, ["upgrade"] = true,
}
local own_headers = {
	["accept-encoding"] = true, ["x-disco-backend"] = true, ["x-forwarded-method"] = true, ["x-forwarded-uri"] = true,
	["x-original-method"] = true, ["x-original-url"] = true,
}

-- Applications trust these headers, so only the service may set them. Some read "_" as "-".
local function is_identity(name)
	local plain = name:gsub("_", "-")
	return plain:find("^remote%-") or plain:find("^x%-auth%-request%-") or plain:find("^x%-authentik%-") or plain == "x-forwarded-user"
end

local function question(txn, backend, path)
	local method, uri = txn.sf:method(), txn.sf:pathq()
	local origin = txn.sf:req_hdr("x-forwarded-proto") .. "://" .. txn.sf:req_fhdr("host")
	local lines = {
		"GET " .. path .. " HTTP/1.0",
		"x-disco-backend: " .. backend,
		"x-forwarded-method: " .. method,
		"x-forwarded-uri: " .. uri,
		"x-original-method: " .. method,
		"x-original-url: " .. origin .. uri,
	}
	for name, values in pairs(txn.http:req_get_headers()) do
		if is_identity(name) then
			txn.http:req_del_header(name)
		elseif not hop_headers[name] and not own_headers[name] then
			for index = 0, #values do
				lines[#lines + 1] = name .. ": " .. values[index]
			end
		end
	end
	return table.concat(lines, "\r\n") .. "\r\n\r\n"
end

core.register_action("forward_auth", { "http-req" }, function(txn, address, backend, path)
	local socket = core.tcp()
	socket:settimeout(timeout_seconds)
	if not socket:connect(address) then
		return
	end
	socket:send(question(txn, backend, path))
	local status = tonumber((socket:receive("*l") or ""):match("^HTTP/%S+ (%d%d%d)"))
	local headers = {}
	while status do
		local line = socket:receive("*l")
		if line == "" then
			break
		end
		local name, value = (line or ""):match("^([^:]+):%s*(.*)$")
		if not name then
			status = nil
		elseif not hop_headers[name:lower()] then
			headers[#headers + 1] = { name:lower(), value }
		end
	end
	local passes = status and status >= 200 and status <= 299
	local body = status and not passes and socket:receive("*a") or ""
	socket:close()
	if passes then
		for _, header in ipairs(headers) do
			if is_identity(header[1]) then
				txn.http:req_add_header(header[1], header[2])
			end
		end
		txn:set_var("txn.authenticated", true)
	elseif status then
		local reply = txn:reply({ status = status, body = #body <= body_bytes_max and body or "" })
		for _, header in ipairs(headers) do
			reply:add_header(header[1], header[2])
		end
		txn:done(reply)
	end
end, 3)
