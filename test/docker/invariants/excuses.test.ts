import { expect, test } from "vitest";
import { findExcuse } from "./excuses.ts";
import type { Hit, Request } from "./model.ts";

const sibling = { name: "shop-2", site: "shop", machine: 0, isProtected: false };
const stranger = { ...sibling, name: "stranger", site: "none" };
const open: Request = {
	...{ site: "shop", entrance: 0, client: "insider", isOnKeptConnection: false },
	...{ status: 502, startedMs: 1_500, endedMs: 1_600, survivors: [sibling] },
};
const later = { startedMs: 2_001, endedMs: 2_100 };
const held = { status: 503, survivors: [], endedMs: 16_500 };

test.each<[Hit["kind"], Partial<Request>, string | undefined]>([
	["kill", {}, "in flight"],
	["kill", later, undefined],
	["kill", { site: "blog" }, undefined],
	["kill", { status: 503 }, undefined],
	["kill", { status: 503, survivors: [] }, undefined],
	["kill", held, undefined],
	["kill", { ...held, entrance: 1, status: "ECONNRESET" }, "handed back"],
	["kill", { status: 200, replica: stranger }, undefined],
	["stop", later, undefined],
	["pause", { status: "gave up" }, undefined],
	["reload", held, "held during a reload"],
	["reload", { ...held, startedMs: 900 }, undefined],
	["outage", { status: "ECONNREFUSED" }, "entrance down"],
	["outage", { status: "ECONNREFUSED", entrance: 1 }, undefined],
	["Docker restart", { status: 503 }, undefined],
	["power cut", { entrance: 1, ...later }, "lost machine"],
	["power cut", { entrance: 1, status: 503, survivors: [{ ...sibling, machine: 1 }] }, undefined],
	["new site", { status: 404, startedMs: 9_000, endedMs: 9_100 }, undefined],
])("%s, and the request %j, has the excuse %s", (kind, changes, excuse) => {
	const hits = [{ kind, machine: 0, sites: ["shop"], fromMs: 1_000, untilMs: 2_000 }];
	const served = { ...open, status: 200, startedMs: 8_000, endedMs: 8_100 };
	expect(findExcuse({ ...open, ...changes }, { hits, requests: [served] })).toBe(excuse);
});
