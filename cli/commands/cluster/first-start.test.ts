import { expect, it } from "vitest";
import type { Client } from "../../../client/index.ts";
import { formatJoinInstructions } from "./first-start.ts";

it("prints lines that work on both additional servers, and on several clients", async () => {
	const createJoinToken = async ({ Kind: kind, Uses: uses }: { Kind: string; Uses?: number }) => ({
		Token: `${kind}-${uses}`,
	});
	const client = { membership: { createJoinToken } } as unknown as Client;
	expect(await formatJoinInstructions(client, true)).toEqual([
		"To add 2 servers, within 1 hour:   disco cluster join server-2",
		"To add 10 clients, within 1 hour:  disco cluster join client-10",
	]);
	expect((await formatJoinInstructions(client, false)).join("\n")).toMatch(
		/create -uses=2 server\n.*create -uses=10 client/,
	);
});
