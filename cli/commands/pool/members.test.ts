import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { afterAll, beforeAll, expect, it } from "vitest";
import type { CommandIo } from "../../command.ts";
import { members } from "./members.ts";

const server = createServer((_, response) => response.end("[]"));
beforeAll(() => new Promise<void>((resolve) => void server.listen(0, "127.0.0.1", resolve)));
afterAll(() => void server.close());

it.each([
	[
		"says that the token may not read nodes if the agent shows no member at all",
		[],
		/no token with permission to read nodes/,
	],
	["says that a filter matches nothing", ["-filter=Name==x"], /^No member matches\n$/],
])("%s", async (_, options, text) => {
	let errors = "";
	const io: CommandIo = {
		stdout: () => undefined,
		stderr: (given) => {
			errors += given;
		},
		stdin: async () => Buffer.alloc(0),
		env: {},
	};
	const address = `-http-addr=127.0.0.1:${(server.address() as AddressInfo).port}`;
	expect(await members.run([address, ...options], io, "disco members")).toBe(2);
	expect(errors).toMatch(text);
});
