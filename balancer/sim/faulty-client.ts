import type { Clock } from "../../lib/env/index.ts";
import { HaproxyClient, type Transport } from "../../lib/haproxy/index.ts";
import type { World } from "./world.ts";

const faults = ["late", "cut off", "cut off", "reset", "missing"] as const;

/** Returns the real client, with connections to the model on which replies can be late, cut off or missing. */
export function faultyClient(world: World, name: "process 1" | "balancer", clock: Clock): HaproxyClient {
	const transport: Transport = (address, request, receiver) => {
		const fault = world.chance(world.faultRate) ? world.pick(faults) : undefined;
		// HAProxy parses a certificate before it replies.
		const usualMs = world.latencyMs * (request.startsWith("set ssl") ? 10 : 1);
		const delayMs = () => world.between(0, fault === "late" ? 1_500 : usualMs);
		let isOpen = true;

		const respond = (text: string, call: () => void) => {
			world.trace?.(
				`${name}: ${JSON.stringify(request.slice(0, 150))} -> ${fault ?? ""} ${JSON.stringify(text.slice(0, 60))}`,
			);
			if (fault !== "missing") clock.after(delayMs(), () => isOpen && call());
		};
		const onError = (error: unknown) => respond("no connection", () => receiver.onError(error));
		const onEnd = (text: string) => respond(text, () => receiver.onEnd(fault === "cut off" ? cut(text, world) : text));

		// A command takes effect once it is sent, even if its sender has died.
		const deliver = () => world.host.deliver(address, request, { onEnd, onError });
		if (fault === "reset") onError({ code: "ECONNRESET" });
		else if (fault === "late") world.clock.after(world.between(0, 500), deliver);
		else deliver();

		const faultEnded = fault && world.faultBegins(name === "process 1");
		return () => {
			if (isOpen) faultEnded?.();
			isOpen = false;
		};
	};
	return new HaproxyClient(clock, transport);
}

/** Half of the cuts are at the end of a line, where they are the hardest to recognize. */
function cut(text: string, world: World): string {
	const start = text.slice(0, world.between(0, Math.max(0, text.length - 1)));
	return world.chance(0.5) ? start.slice(0, start.lastIndexOf("\n") + 1) : start;
}
