import { expect, test } from "vitest";
import { silentLogger as logger } from "../../lib/log/index.ts";
import { startEmbeddedAgent } from "../../test/support/embedded-agent.ts";
import { createRemoteExec, execEvent } from "./remote-exec.ts";

test("a job runs only for its own event, and only if the sender's session has accepted it", async () => {
	const { address, direct, replies, writes } = await startEmbeddedAgent();
	let send = (_: { name: string; payload: Uint8Array }) => {};
	const onEvent = (listener: typeof send) => {
		send = listener;
		return () => {};
	};
	const exec = createRemoteExec({ address, node: "n1", token: () => "", onEvent, env: {}, logger });
	await direct.kv.put("p/s/job", JSON.stringify({ Command: "true" }));
	replies["PUT /v1/kv/p/s/n1/ack"] = false;

	for (const name of ["deploy", execEvent]) send({ name, payload: Buffer.from('{"Prefix":"p","Session":"s"}') });
	await exec.close();

	expect(writes).toEqual(["PUT /v1/kv/p/s/n1/ack"]);
});
