import { expect, it } from "vitest";
import { indexRouters } from "./traefik-routers.ts";

it.each([
	["shop", 1],
	["other", 0],
])("a host that is reserved for %s has %i routers of shop", (service, count) => {
	const instance = { Name: "shop", Meta: { translated_routers_1: "r|1|https|exact||a.test;" } };

	expect(indexRouters([{ instance }] as never, new Map([["a.test", [service]]]))("a.test")).toHaveLength(count);
});
