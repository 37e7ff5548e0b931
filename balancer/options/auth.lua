-- Checks passwords against the two htpasswd hash formats that the C library does not support: $apr1$ and {SHA}.

-- htpasswd has the same limit. It bounds the work for one request.
local password_bytes_max = 255
local alphabet = "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
local byte_groups = { { 1, 7, 13 }, { 2, 8, 14 }, { 3, 9, 15 }, { 4, 10, 16 }, { 5, 11, 6 }, { 12 } }

local function encode_sum(sum)
	local text = ""
	for _, group in ipairs(byte_groups) do
		local bits = 0
		for _, at in ipairs(group) do
			bits = bits << 8 | sum:byte(at)
		end

		for digit = 0, #group do
			local at = (bits >> 6 * digit & 63) + 1
			text = text .. alphabet:sub(at, at)
		end
	end
	return text
end

local function apr1(converters, password, salt)
	local function md5(text)
		return converters:digest(text, "md5")
	end

	local text = password .. "$apr1$" .. salt .. md5(password .. salt .. password):rep(16):sub(1, #password)
	local length = #password
	while length > 0 do
		text = text .. (length & 1 == 1 and "\0" or password:sub(1, 1))
		length = length >> 1
	end

	local sum = md5(text)
	for round = 0, 999 do
		local middle = (round % 3 > 0 and salt or "") .. (round % 7 > 0 and password or "")
		sum = md5(round % 2 == 1 and password .. middle .. sum or sum .. middle .. password)
	end

	return "$apr1$" .. salt .. "$" .. encode_sum(sum)
end

-- Returns 1 if the request has this user with the password of this hash.
core.register_fetches("htpasswd", function(txn, user, hash)
	local password = txn.sf:http_auth_pass()
	if txn.sf:http_auth_user() ~= user or #password > password_bytes_max then
		return 0
	end
	local salt = hash:match("^%$apr1%$(.-)%$")
	local given = salt and apr1(txn.c, password, salt) or "{SHA}" .. txn.c:base64(txn.c:sha1(password))
	-- Compare checksums, so that timing does not reveal how much of the hash matches.
	return txn.c:sha1(given) == txn.c:sha1(hash) and 1 or 0
end)
