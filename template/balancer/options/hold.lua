-- "lua.await_deployment" makes a request wait while the route map says that `disco deploy` is holding its backend. After
-- that, the backend's own retries begin.
local entries = Map.new(os.getenv("DISCO_ROUTES_MAP"), Map._beg)
local poll_ms = 200
-- The entry stays if the balancer dies, so the wait has its own limit.
local wait_ms_max = 10 * 60 * 1000

-- A replaced process gets no updates, so its entry would never go away. Before HAProxy 3.1, true is returned as 1.
local function is_replaced(txn)
	local stopping = txn.f:stopping()
	return stopping == true or stopping == 1
end

-- HAProxy logs an error if an action still waits after the client has left. An upload that has filled the buffer cannot
-- receive more data either.
local function has_client_left(txn)
	return not txn.req:may_recv() and txn.req:input() < 32768
end

core.register_action("await_deployment", { "tcp-req", "http-req" }, function(txn)
	local key = "hold://" .. txn.f:be_name() .. "/"
	for _ = 1, wait_ms_max // poll_ms do
		if not entries:lookup(key) or is_replaced(txn) or has_client_left(txn) then
			return
		end
		core.msleep(poll_ms)
	end
end)
