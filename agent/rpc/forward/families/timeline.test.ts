import { expect, it } from "vitest";
import { read, write } from "../../../datacenter/testing/test-server.ts";
import { methods } from "../../wire/methods.ts";
import { callServer } from "../servers.ts";
import { serverAddress, startPair } from "../testing/server-pair.ts";

it("a client gets the same changes as the server", async () => {
	const { endpoints, client, during } = await startPair();
	const empty = { id: "", datacenter: "dc1", taggedAddresses: null, meta: null, skipNodeUpdate: false, checks: [] };
	for (const node of ["a", "b", "c"])
		await during(client.catalog.register({ ...empty, node, address: "10.0.0.9" }, write));

	for (const question of [
		{ limit: 2 },
		{ limit: 9, node: "b", sinceMs: 1 },
		{ limit: 9, before: { index: 99, order: 0 } },
	]) {
		const local = await endpoints.timeline?.changes(question, read);
		expect(local?.value.changes).not.toHaveLength(0);
		const remote = await during(Promise.resolve(client.timeline?.changes(question, read)));
		expect(remote?.value).toEqual(local?.value);
	}
});

it.each([
	["{}", "field limit is missing"],
	['{"limit":1,"before":{}}', "field before.index or before.order is missing"],
	['{"limit":1,"kinds":"key"}', "kinds"],
])("a server refuses the question %s", async (Question, text) => {
	const { clientNetwork: network, clock, during } = await startPair();
	const call = { method: methods.timeline, argument: { Question }, timeoutMs: 1_000 };
	await expect(during(callServer({ network, clock }, serverAddress, call))).rejects.toThrow(text);
});
