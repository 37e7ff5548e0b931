import { expect, it, vi } from "vitest";
import type { ServiceInstanceRecord } from "../../dependencies/index.ts";
import { hasRoute, mayServe } from "./protected.ts";

const route = "shop.example.com";
const instances = {
	plain: {},
	routed: { ServiceMeta: { route } },
	allowlisted: { ServiceMeta: { route, route_allow: "lan" } },
	internal: { ServiceMeta: { route: "shop.internal" } },
	tagged: { Tags: ["urlprefix-/ auth=staff"] },
};

it.each([
	["plain", "protects", true, undefined],
	["plain", undefined, true, undefined],
	["routed", "open", true, undefined],
	["routed", "protects", false, "default option set protects"],
	["routed", "unknown", false, "key:read"],
	["routed", undefined, false, undefined],
	["allowlisted", "open", false, "ROUTE_ALLOW"],
	["internal", "open", false, "private name"],
	["tagged", "open", false, "fabio"],
] as const)("a %s instance, with the default set %s, may be served: %s", (name, defaultSet, expected, reason) => {
	const instance = instances[name] as unknown as ServiceInstanceRecord;
	const data = vi.fn(({ id }: { readonly id: string }) => (id === "routes.default-protection" ? defaultSet : "open"));
	const reasons: string[] = [];

	expect(mayServe(instance, data, (text) => reasons.push(text))).toBe(expected);
	expect(reasons).toEqual(reason === undefined ? [] : [expect.stringContaining(reason)]);
	expect(hasRoute(instance)).toBe(name !== "plain");
	// Other instances must not wait for the default set.
	expect(data).toHaveBeenCalledTimes(name === "routed" ? 1 : 0);
});
