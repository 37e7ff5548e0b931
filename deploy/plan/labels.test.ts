import { expect, it } from "vitest";
import { declaresHttpRoute } from "./labels.ts";

it.each([
	[{ SERVICE_80_ROUTE: "shop.test" }, true],
	[{ SERVICE_5432_ROUTE: "tcp://db.internal" }, false],
	[{ SERVICE_80_ROUTE: "" }, false],
	[{ SERVICE_TAGS: "blue,urlprefix-shop.test/" }, true],
	[{ SERVICE_TAGS: "urlprefix-:5432 proto=tcp" }, false],
	[{ VIRTUAL_HOST: "shop.test" }, true],
	[{ "traefik.http.routers.shop.rule": "Host(`shop.test`)" }, true],
	[{ "traefik.tcp.routers.db.rule": "HostSNI(`*`)" }, false],
])("%j declares an HTTP route: %s", (labels, expected) => {
	expect(declaresHttpRoute({ service: { definition: { labels } } } as never)).toBe(expected);
});
