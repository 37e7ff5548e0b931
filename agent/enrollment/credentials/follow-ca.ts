import type { Clock, Timer } from "../../../lib/env/index.ts";
import { type StateStore, WatchSet } from "../../state/index.ts";

/**
 * How long the datacenter's CA is still accepted after the cluster's CA has been created. This is ample, because
 * Consul's agents replace their certificates within a minute of a CA change.
 */
const graceMs = 3_600_000;

/**
 * Keeps `accept` supplied with the CA that signs `auto_encrypt` certificates in a datacenter that was set up without
 * `disco cluster init`. `accept` is called immediately, and again whenever that CA changes.
 *
 * Once the cluster is secured, it has a separate CA for its agents. After a grace period, the datacenter's CA is then
 * no longer accepted, because its private key is in every snapshot. Returns a function that stops following.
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
		const hasClusterCa = store.enrollment.get(watchSet).value !== undefined;
		if (hasClusterCa) timer ??= clock.after(graceMs, () => accept([]));
		else accept(value === undefined ? [] : [value.certificate]);

		stopWaiting = watchSet.wait(read);
	}

	read();
	return () => {
		stopWaiting();
		timer?.cancel();
	};
}
