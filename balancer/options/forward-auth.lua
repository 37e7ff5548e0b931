-- Asks an auth service whether a request may pass (ROUTE_FORWARD_AUTH). A 2xx response lets it through; any other
-- response goes to the client. If this action fails, txn.authenticated stays unset, and the template rejects the
-- request.

local timeout_seconds = 20
-- A larger body may not fit into HAProxy's buffer, so the service login_answer sends it in pieces.
local reply_bytes_max = 8192
-- Before HAProxy 3.2, a socket can stall when its buffer is full. Larger responses are then requested again with
-- HAProxy's HTTP client.
local major, minor = core.get_info().Version:match("(%d+)%.(%d+)")
local is_old = tonumber(major) * 100 + tonumber(minor) < 302
local body_bytes_max = is_old and 512 * 1024 or 8 * 1024 * 1024
local socket_bytes_max = is_old and 64 * 1024 or body_bytes_max
-- The cookies must fit into the space that tune.maxrewrite reserves in the application's response.
local cookie_bytes_max = 24 * 1024

local hop_headers = {
	["connection"] = true, ["content-length"] = true, ["expect"] = true, ["keep-alive"] = true, ["te"] = true,
	["transfer-encoding"] = true, ["upgrade"] = true,
}

-- Some applications treat any punctuation in a header name as "-".
local function plain(name)
	return (name:gsub("%W", "-"))
end

-- Applications trust these headers, so only the service may set them.
local function is_identity(name)
	return name:find("^remote%-") or name:find("^x%-auth%-request%-") or name:find("^x%-authentik%-") or name == "x-forwarded-user"
end

-- The service bases its decision on these headers, so they must not come from the client or a proxy.
local function is_ours(name)
	return name == "host" or name == "forwarded" or name == "accept-encoding" or name == "x-disco-backend"
		or name:find("^x%-forwarded%-") or name:find("^x%-original%-")
end

-- Returns the names in ROUTE_FORWARD_AUTH_HEADERS.
local function named_headers(txn)
	local named = {}
	for name in (txn:get_var("txn.login_headers") or ""):gmatch("[^,]+") do
		named[plain(name)] = true
	end
	return named
end

-- Removes the first of these prefixes that a URI has, in the same way as ROUTE_STRIP.
local function without(prefixes, uri)
	for prefix in (prefixes or ""):gmatch("[^,]+") do
		local rest = uri:sub(#prefix + 1)
		if uri:sub(1, #prefix):lower() == prefix:lower() and not rest:find("^[^/?]") then
			return "/" .. rest:match("^/*(.*)")
		end
	end
	return uri
end

-- Returns the headers to send to the service, as lists by name. Also strips the headers that only the service may set
-- from the client's request.
local function request_headers(txn, backend, named)
	local method, uri = txn.sf:method(), txn.sf:pathq()
	local host = txn:get_var("txn.host") .. (txn.sf:req_fhdr("host"):match("^[^:]*(:%d+)$") or "")
	local claimed = txn.sf:req_hdr("x-forwarded-proto", -1):lower()
	local scheme = (claimed == "https" or claimed == "wss") and "https" or "http"
	local url = scheme .. "://" .. host .. uri

	local headers = {
		["host"] = { host },
		["x-disco-backend"] = { backend },
		["x-forwarded-for"] = { txn.sf:src() },
		["x-forwarded-host"] = { host },
		["x-forwarded-proto"] = { scheme },
		["x-forwarded-method"] = { method },
		["x-forwarded-uri"] = { without(txn:get_var("txn.login_without"), uri) },
		["x-original-method"] = { method },
		["x-original-url"] = { url },
		-- oauth2-proxy returns to this address after the login.
		["x-auth-request-redirect"] = { url },
	}

	local sends = txn:get_var("txn.login_sends")
	for name, values in pairs(txn.http:req_get_headers()) do
		local spelling = plain(name)
		if is_identity(spelling) or named[spelling] then
			txn.http:req_del_header(name)
		end
		local is_sent = not sends or sends:find("," .. name .. ",", 1, true)
		if is_sent and not (is_identity(spelling) or is_ours(spelling) or hop_headers[name]) then
			headers[name] = { table.unpack(values, 0, #values) }
		end
	end

	return headers
end

-- Authelia rejects more than 4,096 bytes of headers, so its endpoints get only the copies of the URL that they read.
local unread_headers = {
	["/api/authz/forward-auth"] = { "x-auth-request-redirect", "x-original-url" },
	["/api/authz/auth-request"] = { "x-auth-request-redirect", "x-forwarded-uri" },
	["/api/verify"] = { "x-auth-request-redirect" },
}

local function drop_unread(headers, path)
	for _, name in ipairs(unread_headers[path:match("^[^?]*")] or {}) do
		headers[name] = nil
	end
end

local function request_text(path, headers)
	local lines = { "GET " .. path .. " HTTP/1.0" }
	for name, values in pairs(headers) do
		for _, value in ipairs(values) do
			lines[#lines + 1] = name .. ": " .. value
		end
	end
	return table.concat(lines, "\r\n") .. "\r\n\r\n"
end

local function is_passing(status)
	return status >= 200 and status <= 299
end

-- Returns the status and the headers of a response, or nothing if it is not HTTP.
local function read_head(socket)
	local status = tonumber((socket:receive("*l") or ""):match("^HTTP/%S+ (%d%d%d)"))
	local headers = {}
	while status do
		local line = socket:receive("*l")
		if line == "" then
			return status, headers
		end

		local name, value = (line or ""):match("^([^:]+):%s*(.*)$")
		if not name then
			return
		elseif not hop_headers[name:lower()] then
			headers[#headers + 1] = { name = name:lower(), value = value }
		end
	end
end

-- Returns the status, headers and body of a response that is too large for a socket.
local function refetch(address, path, sent_headers)
	local url = "http://" .. sent_headers.host[1] .. path
	local got = core.httpclient():get({ url = url, dst = address, headers = sent_headers, timeout = timeout_seconds * 1000 })
	local headers = {}
	for name, values in pairs(got.headers or {}) do
		for index = 0, hop_headers[name] and -1 or #values do
			headers[#headers + 1] = { name = name, value = values[index] }
		end
	end
	return got.status, headers, got.body or ""
end

local function refuse(txn, reason)
	txn:Warning("refusing a request to " .. txn:get_var("txn.host") .. ": " .. reason)
end

local function pass(txn, headers, named)
	-- Another auth service may have set cookies before.
	local cookies = txn:get_priv() or {}
	local cookie_bytes = #table.concat(cookies)
	for _, header in ipairs(headers) do
		local name, value = header.name, header.value
		if name == "set-cookie" then
			cookies[#cookies + 1] = value
			cookie_bytes = cookie_bytes + #value
		elseif is_identity(plain(name)) or named[plain(name)] then
			-- HAProxy does not report whether the header fit.
			local count = txn.f:req_fhdr_cnt(name)
			txn.http:req_add_header(name, value)
			if txn.f:req_fhdr_cnt(name) == count then
				return refuse(txn, "the header " .. name .. " of the login service is too large")
			end
		end
	end

	if cookie_bytes > cookie_bytes_max then
		return refuse(txn, "the cookies of the login service are too large")
	end
	if #cookies > 0 then
		txn:set_priv(cookies)
		txn:set_var("txn.login_cookies", true)
	end

	txn:set_var("txn.authenticated", true)
end

local function respond(txn, status, headers, body)
	if #body > body_bytes_max then
		return refuse(txn, "the answer of the login service is too large")
	end

	-- HAProxy does not count this response as an error, so the request log would miss it.
	if status >= 400 then
		txn:set_loglevel(core.notice)
	end

	if #body > reply_bytes_max then
		txn:set_priv({ status = status, headers = headers, body = body })
		txn:set_var("txn.login_answer", true)
		return
	end

	local reply = txn:reply({ status = status, body = body })
	for _, header in ipairs(headers) do
		reply:add_header(header.name, header.value)
	end
	txn:done(reply)
end

core.register_action("forward_auth", { "http-req" }, function(txn, address, backend, path)
	local named = named_headers(txn)
	local socket = core.tcp()
	socket:settimeout(timeout_seconds)
	if not socket:connect(address) then
		return
	end

	local sent_headers = request_headers(txn, backend, named)
	drop_unread(sent_headers, path)
	socket:send(request_text(path, sent_headers))
	local status, headers = read_head(socket)
	local body = status and not is_passing(status) and socket:receive(socket_bytes_max + 1) or ""
	socket:close()

	if is_old and #body > socket_bytes_max then
		status, headers, body = refetch(address, path, sent_headers)
	end

	if status and is_passing(status) then
		pass(txn, headers, named)
	elseif status then
		respond(txn, status, headers, body)
	end
end, 3)

core.register_action("login_cookies", { "http-res" }, function(txn)
	for _, cookie in ipairs(txn:get_priv()) do
		txn.http:res_add_header("set-cookie", cookie)
	end
end)

core.register_service("login_answer", "http", function(applet)
	local given = applet:get_priv()
	applet:set_status(given.status)
	for _, header in ipairs(given.headers) do
		applet:add_header(header.name, header.value)
	end
	applet:add_header("content-length", #given.body)
	applet:start_response()
	applet:send(given.body)
end)
