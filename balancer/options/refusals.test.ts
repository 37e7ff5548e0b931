import { expect, test } from "vitest";
import { allOptions } from "./list.ts";

// These values become part of the proxy's configuration, and most of them decide who gets access.
test.each([
	["CALLERS", "shop/web", ["shop/web/1", "a#b", "*"]],
	["EXCEPT", "/admin", ["admin", "/a//b", '/a"', "/ok,/a#"]],
	["EXACT", "/health", ["health", "/a b", "/a\nb"]],
	["STRIP", "/shop", ["/a#", "/ok,/a$"]],
	["FORWARD_AUTH", "login/check without /a,/b", ["login/a b", "login/check without /a/", "login/check without /a,b"]],
	["FORWARD_AUTH_SENDS", "Cookie", ["Cookie,a:b", "-a"]],
	["FORWARD_AUTH_HEADERS", "Remote-User", ["a:b", Array.from({ length: 200 }, (_, at) => `X-${at}`).join()]],
	["HEADER_*", "DENY", ["a\r\nSet-Cookie: b", "ä"]],
	["PROTOCOL", "https", ["htps"]],
	["PREFER", "local", ["locale"]],
	["COMPRESS", "true", ["ture"]],
])("ROUTE_%s accepts %j, and refuses text that it cannot apply safely", (label, valid, invalid) => {
	const read = (text: string) => () =>
		allOptions.find((option) => option.label === label)?.read?.(text, "x-a", undefined);
	expect(read(valid)()).toBeDefined();
	for (const text of invalid) expect(read(text), text).toThrow(expect.objectContaining({ code: expect.any(String) }));
});
