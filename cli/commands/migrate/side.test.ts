import { expect, it } from "vitest";
import { startEmbeddedAgent } from "../../../test/support/embedded-agent.ts";
import { readSide } from "./side.ts";

it("counts only voters as servers", async () => {
	const Servers = [
		{ Node: "a", Voter: true },
		{ Node: "b", Voter: false },
	];
	const { client, address } = await startEmbeddedAgent({ "GET /v1/operator/raft/configuration": { Servers } });

	expect(await readSide(client, address)).toMatchObject({ servers: [{ Node: "a" }], hasData: false });
});

it.each([
	["GET /v1/kv/", ["key"]],
	["GET /v1/catalog/services", { web: [] }],
])("finds data that a migration would replace: %s", async (request, reply) => {
	const { client, address } = await startEmbeddedAgent({ [request]: reply });

	expect((await readSide(client, address)).hasData).toBe(true);
});
