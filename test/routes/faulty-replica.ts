import type { IncomingMessage, ServerResponse } from "node:http";
import { type Application, startApplication } from "./support.ts";

export type Behaviour = (request: IncomingMessage, response: ServerResponse) => void;

/** An application whose behaviour can change while its port stays open. */
export interface Replica extends Application {
	behaviour: Behaviour;
	/** The number of requests received, excluding probes. */
	received: number;
	readonly probes: IncomingMessage[];
}

export function respondsAfter(delayMs: number, status = 200): Behaviour {
	return (_, response) => setTimeout(() => response.writeHead(status).end(), delayMs);
}

export const faults = {
	"returns 500": respondsAfter(0, 500),
	"resets connections": ({ socket }) => socket.resetAndDestroy(),
	hangs: (request) => request.resume(),
} satisfies Record<string, Behaviour>;

export async function startReplica(host: string, name: string, behaviour = respondsAfter(0)): Promise<Replica> {
	const replica = { ...(await startApplication(host, name)), behaviour, received: 0, probes: [] as IncomingMessage[] };

	replica.server.removeAllListeners("request").on("request", (request, response) => {
		if (request.headers["user-agent"] === "disco-probe") replica.probes.push(request);
		else replica.received++;

		response.setHeader("x-instance", name);
		(request.url === "/broken" ? faults["returns 500"] : replica.behaviour)(request, response);
	});
	return replica;
}
