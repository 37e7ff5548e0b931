import type { Socket } from "node:dgram";
import { nodeRandom } from "../../lib/node/index.ts";
import { createFastPath } from "./fast-path.ts";
import { KnownInstances } from "./known-instances.ts";
import type { FromThread, Stamp, ThreadSettings, ToThread } from "./thread-messages.ts";

/** In each period, a client is reported at most once for each name (see `ConsumerLog.period`). */
const periodMs = 10_000;
const reportsPerPeriodMax = 10_000;

/**
 * Answers DNS questions over UDP in a front thread (`agent/http/front/parts.ts`): the questions of the fast path, for services whose instances it
 * knows. The main thread answers all others.
 */
export function start(port: {
	readonly settings: unknown;
	readonly versions: { readonly isCurrent: (stamp: Stamp) => boolean };
	readonly send: (message: unknown) => void;
}): { readonly receive: (message: unknown) => void; readonly socket: (socket: Socket) => void } {
	const { datacenter, options: first } = port.settings as ThreadSettings;
	let options = first;
	const send = (message: FromThread) => port.send(message);
	const known = new KnownInstances(port.versions, (selection) => send({ kind: "wanted", selection }));
	const consumers = {
		period: { left: reportsPerPeriodMax },
		lookedUp: ({ Name: service }: { readonly Name: string }, name: string, client: string) => {
			consumers.period.left--;
			send({ kind: "used", service, name, client });
		},
	};
	setInterval(() => {
		consumers.period = { left: reportsPerPeriodMax };
	}, periodMs).unref();
	const answer = createFastPath({
		endpoints: { health: { serviceNow: (service, { tags = [] }) => known.find({ service, tags }) } },
		options: () => options,
		datacenter,
		random: nodeRandom,
		consumers,
		// The main thread has logged them.
		onLeftOut: () => undefined,
	});
	let sockets = 0;
	return {
		receive(message) {
			const { selection, known: found } = message as ToThread;
			// Prepared answers belong to the object with the options.
			if (found !== undefined && JSON.stringify(found.options) !== JSON.stringify(options)) options = found.options;
			known.learn(selection, found);
		},
		socket(socket) {
			const number = sockets++;
			socket.on("error", () => undefined);
			socket.on("message", (packet, { address, port: from }) => {
				// Node throws if it has to send to port 0.
				if (from === 0) return;
				const reply = orUndefined(() => answer(packet, "udp", address));
				if (reply !== undefined) socket.send(reply, from, address);
				else send({ kind: "question", packet: new Uint8Array(packet), socket: number, address, port: from });
			});
		},
	};
}

/** Returns undefined if `answer` throws. The main thread then answers, and logs an error if it cannot do it either. */
function orUndefined(answer: () => Buffer | undefined): Buffer | undefined {
	try {
		return answer();
	} catch {
		return undefined;
	}
}
