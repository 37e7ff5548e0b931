import { ByteQueue } from "../../../lib/collections/byte-queue.ts";
import type { Clock, Connection } from "../../../lib/env/index.ts";
import { DiscoError, errorCode, errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import type { EnrollmentEndpoints } from "../../endpoints/index.ts";
import { ClientRates } from "../../util/client-rates.ts";
import {
	addressProof,
	decodeJoinRequest,
	type JoinRequest,
	type JoinResponse,
	requestBytesMax,
} from "../identity/index.ts";
import { createRejectionLog } from "./refusal-log.ts";

/** A new agent must send its request within this time. */
const requestMsMax = 5_000;
/** The rate limit per address, because admitting an agent takes several writes. */
const requestsPerSecondMax = 10;
const newline = 0x0a;

/**
 * Returns a function that handles one join request from a new agent. `binding` is a value that only the two ends of the
 * connection know. The agent signs it with its key and the leader verifies the signature, so a request replayed from
 * another connection is rejected.
 */
export function serveJoin(parts: {
	readonly enrollment: () => EnrollmentEndpoints | undefined;
	/**
	 * Returns the secret key that the servers share, or undefined if this server does not have it. It proves to the
	 * leader that a server has observed the agent's address.
	 */
	readonly sealKey: () => string | undefined;
	readonly clock: Clock;
	readonly logger: Logger;
}): (connection: Connection, binding: Uint8Array) => Promise<void> {
	const { enrollment, sealKey, clock } = parts;
	const rates = new ClientRates(clock);
	const logRejection = createRejectionLog(clock, parts.logger);

	async function handleRequest(request: JoinRequest, bindingBytes: Uint8Array, from: string): Promise<JoinResponse> {
		const endpoints = enrollment();
		const key = sealKey();
		if (endpoints === undefined || key === undefined)
			// `mayChange` tells the agent that a retry may succeed.
			return { error: "this server does not admit new agents", mayChange: true };

		const observed = { binding: Buffer.from(bindingBytes).toString("base64"), from: from.replace(/^::ffff:/i, "") };
		const applicant = { ...request, ...observed, fromProof: addressProof(observed, key) };
		return { error: "", admission: await endpoints.admit(applicant, { datacenter: "", token: "" }) };
	}

	return async (connection, binding) => {
		const timer = clock.after(requestMsMax, () => void connection.close());

		let reply: JoinResponse;
		try {
			const line = await readFirstLine(connection);
			timer.cancel();
			// An empty request means that the agent connected only to inspect the server's certificates.
			if (line === "") return;

			if (!rates.tryAcquire(connection.remote.host, requestsPerSecondMax))
				throw new DiscoError("JOIN_LIMITED", "too many join requests from this address; try again in a few seconds");
			reply = await handleRequest(decodeJoinRequest(line), binding, connection.remote.host);
		} catch (error) {
			timer.cancel();
			const why = errorMessage(error);
			logRejection(connection.remote.host, why);

			// Errors other than our own may reveal more than an unauthenticated caller should know.
			reply = {
				error: error instanceof DiscoError ? why : "the server failed; see the server's log for the reason",
				mayChange: errorCode(error) !== "JOIN_REFUSED",
			};
		}

		await connection.write(Buffer.from(JSON.stringify(reply)));
	};
}

async function readFirstLine(connection: Connection): Promise<string> {
	const chunks = new ByteQueue();
	for await (const chunk of connection.incoming) {
		chunks.push(chunk);
		if (chunks.sizeBytes > requestBytesMax) throw new DiscoError("JOIN_REFUSED", "the request is too long");
		if (chunk.includes(newline)) break;
	}
	return chunks.takeAll().toString();
}
