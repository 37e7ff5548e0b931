import { expect, it } from "vitest";
import type { Client } from "../../client/index.ts";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { calledInstancesDependency } from "./service-name.ts";

/** Returns a function that reads the text from a catalog with the given services, and returns the last query. */
function reader(text: string) {
	const dependency = calledInstancesDependency(text);

	return async (...names: string[]) => {
		let query = "";
		const service = async (name: string, { tags = [] }: { tags?: string[] }) => {
			query = [name, ...tags].join(" tagged ");
			const entry = { Node: {}, Service: { Service: name, Tags: tags, Weights: {} }, Checks: [] };
			return { index: 1, value: names.includes(name) ? [entry] : [] };
		};
		const services = async () => ({ index: 1, value: Object.fromEntries(names.map((name) => [name, []])) });
		const client = { health: { service }, catalog: { services } } as unknown as Client;

		const { signal } = new AbortController();
		await dependency.fetch({ client, clock: new FakeClock() }, { index: 0, waitMs: 0, signal, consistency: "default" });
		return query;
	};
}

it("selects a tag unless a service has the whole name", async () => {
	expect(await reader("blue.api")("api")).toBe("api tagged blue");
	expect(await reader("blue.api|passing")("api")).toBe("api tagged blue");
});

it.each(["blue.api", "api@dc2", "api|passing"])("never turns the service %s into another one", async (name) => {
	const read = reader(name);
	expect([await read("api", name), await read("api")]).toEqual([name, name]);
});
