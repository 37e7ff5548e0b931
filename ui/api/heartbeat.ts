import { useSignal } from "@preact/signals";
import { useEffect, useRef } from "preact/hooks";
import { type Failure, type Interruption, isVisible, pause } from "./live.ts";
import { fetchJson, isDenial, StatusError } from "./request.ts";

const intervalMs = 1_500;
const timeoutMs = 5_000;

/**
 * Returns why the agent's data cannot be trusted, if so. Streams do not reveal that: they are simply silent while the
 * agent is frozen or its cluster has no leader. So this keeps asking for the leader, which is cheap.
 */
export function useHeartbeat(): Interruption | undefined {
	const failure = useSignal<Interruption | undefined>(undefined);
	const answeredAt = useRef(new Date());
	const visible = isVisible.value;

	useEffect(() => {
		if (!visible) return;

		const controller = new AbortController();
		const beat = async () => {
			while (!controller.signal.aborted) {
				const since = failure.peek()?.since ?? new Date();
				const found = await findFailure(AbortSignal.any([controller.signal, AbortSignal.timeout(timeoutMs)]));
				if (controller.signal.aborted) return;

				if (found === undefined) answeredAt.current = new Date();
				if (found?.message !== failure.peek()?.message)
					failure.value = found && { ...found, since, answeredAt: answeredAt.current };
				await pause(intervalMs);
			}
		};

		void beat();
		return () => controller.abort();
	}, [visible]);

	return failure.value;
}

async function findFailure(signal: AbortSignal): Promise<Omit<Failure, "since"> | undefined> {
	try {
		const { value: leader } = await fetchJson<string>("v1/status/leader", signal);
		return leader === "" ? { message: "The cluster has no leader", status: 500 } : undefined;
	} catch (error) {
		if (isDenial(error)) return undefined;
		if (error instanceof StatusError) return { message: error.message, status: error.status };
		return { message: signal.aborted ? "The agent does not respond" : "No connection to the agent", status: 0 };
	}
}
