import { describe, expect, it } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { errorCode } from "../../lib/errors.ts";
import { transportError } from "../errors.ts";
import { withStartWait } from "./await-start.ts";
import type { Requester } from "./request.ts";

/** Returns a requester whose attempts fail with the code that `agent.failure` has at that moment. */
function setUp(failure: string | undefined) {
	const clock = new FakeClock();
	const agent = { failure, attempts: 0 };
	const call = async () => {
		agent.attempts++;
		if (agent.failure !== undefined) throw transportError(Object.assign(new Error(), { code: agent.failure }), "agent");
		return { status: 200, headers: {}, body: Buffer.alloc(0) };
	};

	const requester = withStartWait({ call } as unknown as Requester, 2_000, clock);
	const write = () => requester.call({ method: "PUT", path: "/v1/kv/a" }).then(({ status }) => status, errorCode);
	return { clock, agent, write };
}

describe("waiting for an agent that is starting", () => {
	it.each(["ECONNREFUSED", "ENOENT"])("sends a write once the agent listens, after %s", async (code) => {
		const { clock, agent, write } = setUp(code);
		const result = write();
		await clock.advanceAsync(1_900);
		agent.failure = undefined;
		await clock.advanceAsync(100);
		expect(await result).toBe(200);
	});

	it("gives up after the limit, which all calls share", async () => {
		const { clock, write } = setUp("ECONNREFUSED");
		const result = write();
		await clock.advanceAsync(2_000);
		expect([await result, await write()]).toEqual(["AGENT_UNREACHABLE", "AGENT_UNREACHABLE"]);
	});

	it("does not repeat a request that the agent may have received", async () => {
		const { agent, write } = setUp("ECONNRESET");
		expect([await write(), agent.attempts]).toEqual(["AGENT_UNREACHABLE", 1]);
	});

	it("does not wait for an agent that has responded before", async () => {
		const { agent, write } = setUp(undefined);
		await write();
		agent.failure = "ECONNREFUSED";
		expect([await write(), agent.attempts]).toEqual(["AGENT_UNREACHABLE", 2]);
	});
});
