import type { Clock, Timer } from "../../../lib/env/index.ts";
import { type StateStore, WatchSet } from "../../state/index.ts";

/**
 * How long the previous CA is still accepted. Consul's agents replace their certificates within a minute of a CA
 * change.
 */
const graceMs = 3_600_000;

/**
 * Calls `accept` with the CA of a datacenter that was set up without `disco cluster init`, immediately and again when
 * that CA is created. Once the cluster has a CA for its agents, that CA takes over, because the key of the other CA is
 * in every snapshot.
 */
export function followCa(
	{ store, clock }: { readonly store: StateStore; readonly clock: Clock },
	accept: (certificates: readonly string[]) => void,
): () => void {
	let stopWaiting = () => {};
	let timer: Timer | undefined;

	function read(): void {
		const watchSet = new WatchSet();
		const { value } = store.authority(watchSet);
		if (store.enrollment.get(watchSet).value === undefined) accept(value === undefined ? [] : [value.certificate]);
		else timer ??= clock.after(graceMs, () => accept([]));
		stopWaiting = watchSet.wait(read);
	}

	read();
	return () => {
		stopWaiting();
		timer?.cancel();
	};
}
