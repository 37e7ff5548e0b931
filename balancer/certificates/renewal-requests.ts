/**
 * Lets CLI commands request renewals. A request only marks certificates as due in the KV store. The balancers then
 * renew them as usual, within the rate limits.
 */

import { wildcardForHost } from "../../protocol/routes/index.ts";
import { parseHostRecord } from "./order-records.ts";
import { Store } from "./store.ts";
import { storeKeys } from "./store-keys.ts";
import { coveringDomainSubjects } from "./subjects.ts";
import type { CertificateDependencies } from "./types.ts";

export type CommandDependencies = Pick<CertificateDependencies, "client" | "clock" | "random">;

export interface RequestedRenewals {
	/**
	 * The subjects of the ordered certificates that are now due. A subject is a host, a wildcard, or a domain together
	 * with its wildcard.
	 */
	readonly subjects: readonly string[];
	/**
	 * Whether imported certificates may be affected. This cannot be known for sure, because they are stored encrypted,
	 * including their names.
	 */
	readonly hasImports: boolean;
}

/** Creates a `Store` for a CLI command, which reads and writes the balancers' KV records without watching them. */
export function commandStore(deps: CommandDependencies): Store {
	return new Store({ ...deps, onChange() {} }, new AbortController().signal);
}

/** Requests the renewal of the certificate that serves a host. */
export async function renewHost(host: string, deps: CommandDependencies): Promise<RequestedRenewals> {
	const store = commandStore(deps);
	const keys = await store.list(storeKeys.hosts);
	const wildcard = wildcardForHost(host) ?? host;

	// Prefer a certificate for the host itself or for its `-acme-wildcards` domain, and then one for a wildcard route.
	for (const candidates of [[host, ...coveringDomainSubjects(host)], [wildcard]]) {
		const matching = keys.filter((key) => candidates.includes(subjectFromKey(key)));
		const subjects = await markDue(matching, store, { dropsOrders: false });
		if (subjects.length > 0) return { subjects, hasImports: false };
	}

	// No ordered certificate covers the host, so it may be served with an imported one.
	return { subjects: [], hasImports: await markImportsDue([host, wildcard], store) };
}

/**
 * Requests the renewal of all certificates after the secret has been rotated. Also abandons open orders, because their
 * private keys were encrypted with the previous secret.
 */
export async function renewAll(store: Store): Promise<RequestedRenewals> {
	const subjects = await markDue(await store.list(storeKeys.hosts), store, { dropsOrders: true });
	return { subjects, hasImports: await markImportsDue(["*"], store) };
}

/**
 * Marks the certificates in these host records as due, and returns their subjects. `dropsOrders` also abandons open
 * orders.
 */
async function markDue(
	keys: readonly string[],
	store: Store,
	{ dropsOrders }: { readonly dropsOrders: boolean },
): Promise<readonly string[]> {
	const subjects = new Set<string>();

	for (const key of keys) {
		await store.update([key], () => {
			const record = parseHostRecord(store.get(key));
			const order = dropsOrders ? undefined : record.order;
			if (record.certificate === undefined) {
				// There is nothing to renew, so write the record only if its order was dropped.
				return order === record.order ? undefined : { [key]: { ...record, order } };
			}

			subjects.add(subjectFromKey(key));
			return { [key]: { ...record, order, certificate: { ...record.certificate, renewAtMs: 0 } } };
		});
	}

	return [...subjects];
}

/**
 * Makes these names order their own certificates instead of using imported ones; `*` means all names. Returns false,
 * and writes nothing, if no certificates were imported.
 */
function markImportsDue(names: readonly string[], store: Store): Promise<boolean> {
	const { imports, dueImports } = storeKeys;
	const due = Object.fromEntries(names.map((name) => [name, true]));

	return store.update(
		[imports, dueImports],
		() => store.get(imports) && { [dueImports]: { ...store.get(dueImports), ...due } },
	);
}

/** Extracts the subject from a KV key of the form `.../hosts/SUBJECT/CA_HASH`. */
function subjectFromKey(key: string): string {
	return key.slice(storeKeys.hosts.length, key.lastIndexOf("/"));
}
