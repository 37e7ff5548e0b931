import type { Clock } from "../../lib/env/index.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { DnsConfig } from "../config/index.ts";
import { ClientRates } from "../util/client-rates.ts";
import { decodeQuery, headerBytes } from "./message.ts";
import { recordType, responseCode } from "./records.ts";
import type { Transport } from "./recursor.ts";
import type { Reply, Responder } from "./responder.ts";

/** A `Responder` that always receives the client's IP address. */
export type ClientResponder = (packet: Buffer, transport: Transport, client: string) => Reply | Promise<Reply>;

/** A responder that is protected by the rate limit. */
export interface Guard {
	readonly respond: ClientResponder;
	/** Number of questions that were dropped because their client exceeded its limit. */
	readonly droppedCount: () => number;
}

/** Wraps a responder with an optional per-client rate limit (`client_rate_limit`) and an optional query log. */
export function createGuard(
	respond: Responder,
	deps: { readonly options: () => DnsConfig; readonly clock: Clock; readonly logger: Logger },
): Guard {
	const rates = new ClientRates(deps.clock);
	let dropped = 0;

	async function respondAndLog(packet: Buffer, transport: Transport, client: string): Promise<Buffer | undefined> {
		const startMs = deps.clock.monotonicMs();
		const reply = await respond(packet, transport, client);

		const decoded = decodeQuery(packet);
		const question = decoded.kind === "query" ? decoded.query.question : undefined;
		deps.logger.info("query", {
			name: question?.name ?? "",
			type: typeName(question?.type ?? 0),
			client,
			transport,
			...(reply === undefined || reply.length < headerBytes
				? { reply: "none" }
				: { reply: codeName(reply.readUInt16BE(2) & 0xf), answers: reply.readUInt16BE(6), sizeBytes: reply.length }),
			latencyMs: Math.round((deps.clock.monotonicMs() - startMs) * 1000) / 1000,
		});

		return reply;
	}

	return {
		droppedCount: () => dropped,
		respond(packet, transport, client) {
			const { clientRateLimit, logQueries } = deps.options();
			if (clientRateLimit > 0 && !rates.tryAcquire(client, clientRateLimit)) {
				dropped++;
				return undefined;
			}
			return logQueries ? respondAndLog(packet, transport, client) : respond(packet, transport, client);
		},
	};
}

function typeName(type: number): string {
	return Object.entries(recordType).find(([, number]) => number === type)?.[0] ?? `TYPE${type}`;
}

function codeName(code: number): string {
	return Object.entries(responseCode).find(([, number]) => number === code)?.[0] ?? `RCODE${code}`;
}
