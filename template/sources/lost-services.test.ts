import { expect, it } from "vitest";
import type { Client } from "../../client/index.ts";
import { watchLostServices } from "./lost-services.ts";

/** Returns a function that reads the list of an agent with these services, and returns the problem and its reads. */
function watch() {
	let [visible, denied, reads] = [[] as string[], [] as string[], 0];
	const services = async () => ({ value: Object.fromEntries(visible.map((name) => [name, []])), filteredByAcls: true });
	const service = async (name: string) => {
		reads++;
		return { value: [], ...(denied.includes(name) && { filteredByAcls: true }) };
	};
	const { client, problem } = watchLostServices({ catalog: { services }, health: { service } } as unknown as Client);

	return async (nowVisible: string[], nowDenied: string[]) => {
		[visible, denied, reads] = [nowVisible, nowDenied, 0];
		await client.catalog.services();
		return { problem: problem(), reads };
	};
}

const lostApi = { problem: expect.stringContaining("may no longer read api,"), reads: 1 };
const many = Array.from({ length: 130 }, (_, index) => `app-${index}`);

it("reports a service that the token has lost until it is back, but not one that has gone", async () => {
	const read = watch();
	expect(await read(["api", "web", "old"], ["db"])).toEqual({ reads: 0 });
	expect(await read(["api", "web"], ["db"])).toEqual({ reads: 1 });
	for (const _ of [1, 2]) expect(await read(["web"], ["db", "api"])).toEqual(lostApi);
	expect(await read(["api", "web"], ["db"])).toEqual({ reads: 0 });
});

it("stops reporting a lost service when it no longer exists", async () => {
	const read = watch();
	await read(["api"], ["db"]);
	expect(await read([], ["db", "api"])).toEqual(lostApi);
	expect(await read([], ["db"])).toEqual({ reads: 1 });
	expect(await read([], ["db"])).toEqual({ reads: 0 });
});

it("finds a lost service among many gone ones", async () => {
	const read = watch();
	await read(many, []);
	expect((await read([], ["app-129"])).problem).toContain("may no longer read app-129,");
});

it("reads only a few of many lost services each time, and forgets none", async () => {
	const read = watch();
	await read(many, []);
	expect((await read([], many)).reads).toBe(16);
	expect((await read([], ["app-129"])).problem).toContain("may no longer read app-129,");
});
