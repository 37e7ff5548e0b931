import { expect, test } from "vitest";
import {
	bytes,
	checkContent,
	read,
	registration,
	serviceContent,
	startServer,
	write,
} from "../../../datacenter/testing/test-server.ts";
import type { TimelineQuery } from "../../../state/index.ts";
import { compilePermissions, parsePolicy } from "../../policy/index.ts";
import { Requester, type RuleDependencies } from "./requester.ts";
import { timelineRules } from "./timeline-rules.ts";

test("the timeline has only changes of objects that the token may read, and says if others exist", async () => {
	const { endpoints, store } = await startServer();
	const put = (key: string) =>
		endpoints.kv.write({ operation: "set", key, value: bytes("1"), flags: 0n }, { ...write, note: "why" });
	await put("app/a");
	await put("secret/a");

	for (const name of ["web", "db"]) {
		const checks = [checkContent(`c-${name}`, { serviceId: name })];
		await endpoints.catalog.register(registration("n1", { service: serviceContent(name), checks }), write);
	}

	await endpoints.catalog.register(registration("n2"), write);
	expect((await endpoints.timeline.changes({ limit: 100 }, read)).value.changes.length).toBe(6);
	const rules = 'key_prefix "app/" { policy = "read" } node "n1" { policy = "read" } service "web" { policy = "read" }';
	const permissions = compilePermissions([parsePolicy(rules, "test")], "deny");
	const by = new Requester({ accessorId: "", permissions }, true, { state: store } as RuleDependencies);
	const { changes } = timelineRules;

	if (!("wrap" in changes)) throw new Error("the rule calls the method");
	const ask = async (question: Partial<TimelineQuery>) => {
		const timeline: typeof endpoints.timeline.changes = (...asked) => endpoints.timeline.changes(...asked);
		const { value, filteredByAcls } = await changes.wrap(by, timeline, { limit: 100, ...question }, read);
		return [value.changes.map(({ key, serviceName, node }) => key ?? serviceName ?? node).join(" "), filteredByAcls];
	};

	expect(await ask({})).toEqual(["web n1 app/a", true]);
	// Hidden changes do not count towards the page size.
	expect(await ask({ limit: 2 })).toEqual(["web n1", true]);

	// A search does not reveal the text of hidden changes.
	expect(await ask({ search: "secret" })).toEqual(["", true]);
	expect(await ask({ search: "unknown" })).toEqual(["", true]);
	expect(await ask({ service: "web" })).toEqual(["web n1", undefined]);
	expect(await ask({ service: "db" })).toEqual(["", true]);
});
