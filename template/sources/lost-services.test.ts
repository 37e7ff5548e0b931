import { expect, it } from "vitest";
import type { Client } from "../../client/index.ts";
import { watchLostServices } from "./lost-services.ts";

it("reports a service that the token has lost until it is back, but not one that has gone", async () => {
	let [names, denied] = [["api", "web", "old"], ["db"]];
	const services = async () => ({ value: Object.fromEntries(names.map((name) => [name, []])), filteredByAcls: true });
	const authorize = async (questions: { Segment: string }[]) =>
		questions.map((each) => ({ ...each, Allow: !denied.includes(each.Segment) }));
	const { client, problem } = watchLostServices({ catalog: { services }, acl: { authorize } } as unknown as Client);
	const read = () => client.catalog.services().then(problem);

	expect(await read()).toBeUndefined();
	names = ["api", "web"];
	expect(await read()).toBeUndefined();

	[names, denied] = [["web"], ["db", "api"]];
	for (const _ of [1, 2]) expect(await read()).toContain("may no longer read api,");

	names = ["api", "web"];
	expect(await read()).toBeUndefined();
});

it("finds a lost service among more gone ones than the agent answers for at once", async () => {
	let names = Array.from({ length: 130 }, (_, index) => `app-${index}`);
	const services = async () => ({ value: Object.fromEntries(names.map((name) => [name, []])), filteredByAcls: true });
	const authorize = async (questions: { Segment: string }[]) => {
		expect(questions.length).toBeLessThanOrEqual(64);
		return questions.map((each) => ({ ...each, Allow: each.Segment !== "app-129" }));
	};
	const { client, problem } = watchLostServices({ catalog: { services }, acl: { authorize } } as unknown as Client);

	await client.catalog.services();
	names = [];
	await client.catalog.services();
	expect(problem()).toContain("may no longer read app-129,");
});
