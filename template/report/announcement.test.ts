import { expect, it } from "vitest";
import { parseDependencyUse } from "./announcement.ts";

it.each([
	["kv.block(app/web.json)", { Kind: "key", Name: "app/web.json" }],
	["kv.get(app/(old))", { Kind: "key", Name: "app/(old)" }],
	["kv.list.children(app/)", { Kind: "prefix", Name: "app/" }],
	["kv.list", undefined],
	["kv.block(app@dc2)", undefined],
	["health.service(web|passing)", { Kind: "service", Name: "web" }],
	["health.service(v2.web~_agent|any)", { Kind: "service", Name: "web", Tag: "v2", Statuses: "any" }],
	['health.service("shop.api"|passing,warning)', { Kind: "service", Name: "shop.api", Statuses: "passing,warning" }],
	["health.service(web@dc2|passing)", undefined],
	["file(/etc/a)", undefined],
])("knows what %s reads", (id, use) => expect(parseDependencyUse(id)).toEqual(use));
