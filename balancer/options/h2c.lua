-- HAProxy 3.2 treats a refused h2c connection as an empty response. It then neither retries the call, nor takes the
-- server out of rotation. This action does the latter, until a check finds the server listening again.
core.register_action("note_refusal", { "tcp-res" }, function(txn)
	-- A connection that was never established has no round-trip time.
	local name = txn.f:srv_name()
	if txn.f:bc_rtt("us") ~= 0 or not name or name == "hold" or name:find(".link-", 1, true) then return end

	local backend = txn.f:be_name()
	local server = core.backends[backend].servers[name]
	if server and server:get_stats().check_status then server:check_force_down() end

	-- The other machine's balancer retries a call that was not delivered.
	if backend == "link_http" then txn:done({ status = 425 }) end
end)
