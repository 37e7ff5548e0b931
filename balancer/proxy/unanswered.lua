-- Returns 502 when a server has closed a reused connection without a response. HAProxy would close the client's
-- connection or refuse its stream, and browsers would then send the request again (unsafe-methods.ctmpl).
local refused_stream = 7
local reply = {
	status = 502,
	headers = { ["content-type"] = { "text/html; charset=utf-8" }, ["cache-control"] = { "no-store" } },
	body = os.getenv("DISCO_PAGE_502"),
}

local function has_timed_out(txn)
	local waited_ms = txn.f:date(0, "ms") - txn:get_var("txn.unsafe_ms")
	-- HAProxy's timers use another clock, which is rounded differently.
	return waited_ms + 10 >= txn.f:cur_server_timeout()
end

-- With REFUSED_STREAM, an HTTP/2 server promises that it has not processed the request. HAProxy 3.0 can read that code.
local function is_refused_by_server(txn)
	return txn.f.bs_rst_code ~= nil and txn.f:bs_rst_code() == refused_stream
end

-- HAProxy reports the failure of a new connection itself. Only version 3.2 says whether a connection is new.
local function is_new_connection(txn)
	return txn.f.bc_reused ~= nil and txn.f:bc_reused() == false
end

core.register_action("fail_unanswered", { "tcp-res" }, function(txn)
	local has_client_left = not txn.req:may_recv()
	if has_client_left or has_timed_out(txn) or is_refused_by_server(txn) or is_new_connection(txn) then return end

	txn:set_var("txn.refused", "unanswered")
	txn:done(reply)
end)
