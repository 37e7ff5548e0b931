import { expect, it } from "vitest";
import type { Connection } from "../../../lib/env/index.ts";
import { FakeClock } from "../../../lib/env/testing/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { createLogger } from "../../../lib/log/index.ts";
import type { EnrollmentEndpoints } from "../../endpoints/index.ts";
import { serveJoin } from "./serve-join.ts";

/** Starts a server that rejects every agent, and returns a function that sends it a join request. */
function refusingServer() {
	const clock = new FakeClock();
	const lines: string[] = [];
	let askedCount = 0;

	const admit = async () => {
		askedCount++;
		throw new DiscoError("JOIN_REFUSED", "the join token is unknown or was revoked");
	};

	const serve = serveJoin({
		enrollment: () => ({ admit }) as unknown as EnrollmentEndpoints,
		sealKey: () => Buffer.alloc(32).toString("base64"),
		clock,
		logger: createLogger({ level: "info", clock, write: (line) => lines.push(line) }),
	});

	async function ask(request = "{}\n", host = "10.0.0.9") {
		let reply = "";
		const connection: Connection = {
			remote: { host, port: 1 },
			incoming: (async function* pieces() {
				yield Buffer.from(request);
			})(),
			write: async (bytes) => {
				reply += Buffer.from(bytes).toString();
			},
			close: async () => undefined,
		};
		await serve(connection, new Uint8Array(32));
		return JSON.parse(reply);
	}

	return { clock, lines, ask, askedCount: () => askedCount };
}

it("limits the requests of an address, and logs the same refusal once in ten minutes", async () => {
	const { clock, lines, ask, askedCount } = refusingServer();
	const refused = { error: "the join token is unknown or was revoked", mayChange: false };
	for (let count = 0; count < 10; count++) expect(await ask()).toEqual(refused);
	expect(await ask()).toEqual({ error: expect.stringContaining("too many join requests"), mayChange: true });
	expect(askedCount()).toBe(10);
	expect(await ask("{}\n", "10.0.0.10")).toEqual(refused);
	expect(lines.filter((line) => line.includes("unknown or was revoked"))).toHaveLength(2);
	await clock.advanceAsync(600_000);
	await ask();
	expect(lines.at(-1)).toMatch(/10\.0\.0\.9.*more-before.*9/);
});

it("writes few lines whatever strangers send, and does not repeat their input", async () => {
	const { lines, ask } = refusingServer();
	for (let number = 0; number < 50; number++) {
		const { error } = await ask(`{"node": "secret-${number}`, `10.0.1.${number}`);
		expect(error).not.toBe("");
	}
	expect(lines).toHaveLength(10);
	expect(await ask(`{"node": "${"a".repeat(17_000)}"}\n`)).toEqual({
		error: "the request is too long",
		mayChange: false,
	});
	expect(lines.join("\n")).not.toContain("secret");
});
