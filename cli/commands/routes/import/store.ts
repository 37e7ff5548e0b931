import { type Client, kvBytes, type TxnOperation } from "../../../../client/index.ts";
import { DiscoError } from "../../../../lib/errors.ts";
import { decodeText } from "../../../../lib/text/index.ts";
import { externalNode, routeKeys } from "../../../../protocol/routes/index.ts";
import { isTranslated } from "../../../../protocol/routes/translated-routers.ts";
import { externalRouteOperations, readExternalInstances, withStaleInstancesRemoved } from "../external.ts";
import { planKeyChanges, type StoredKey } from "./keys.ts";
import type { Plan } from "./plan.ts";
import type { ExternalService } from "./routers.ts";

/** The API's limit on operations per transaction. */
const operationsMax = 128;

/** The command's flags `-replace`, `-prune` and `-split`. */
type ImportFlags = Readonly<Partial<Record<"replace" | "prune" | "split", boolean>>>;

export interface Changes {
	readonly operations: readonly TxnOperation[];
	/** The option sets and user lists that were in the KV store before the import, by key. */
	readonly stored: ReadonlyMap<string, StoredKey>;
	/** The keys that are left unchanged, because the user wrote them by hand. */
	readonly kept: ReadonlySet<string>;
	/** The names of previously imported services that this import removes. */
	readonly removed: readonly string[];
}

/**
 * Returns the operations that register a service. A service without URLs gets one instance with port 0, which only
 * carries its metadata.
 */
function registrationOperations(service: ExternalService): readonly TxnOperation[] {
	const { name, urls, meta } = service;
	if (urls.length > 0) return externalRouteOperations(service);
	if (Object.keys(meta).length === 0) return [];
	return [{ service: { verb: "set", node: externalNode, service: { ID: name, Service: name, Port: 0, Meta: meta } } }];
}

/** Compares a plan with the agent's data. Errors: `IMPORT_CONFLICT`, `IMPORT_TOO_LARGE`. */
export async function computeChanges(
	plan: Plan,
	client: Client,
	{ replace = false, prune, split }: ImportFlags,
): Promise<Changes> {
	const stored = new Map<string, StoredKey>();
	for (const prefix of [routeKeys.options, routeKeys.users]) {
		for (const pair of (await client.kv.list(prefix)).value) {
			stored.set(pair.Key, {
				text: decodeText(kvBytes(pair), pair.Key),
				flags: Number(pair.Flags),
				index: pair.ModifyIndex,
			});
		}
	}

	const keys = planKeyChanges(plan, stored, replace);
	const previouslyImported = (await readExternalInstances(client)).flatMap(({ Service, Meta }) =>
		isTranslated(Meta ?? {}) ? Service : [],
	);
	const servicesWithRoutes = plan.services.flatMap(({ name, meta }) => (Object.keys(meta).length > 0 ? name : []));
	// Remove a previously imported service if it has lost all its routes or, with -prune, if these files do not mention
	// it.
	const shouldRemove = (name: string) =>
		!servicesWithRoutes.includes(name) && (prune || plan.services.some((each) => each.name === name));
	const removed = [...new Set(previouslyImported)].filter(shouldRemove);

	const services = await withStaleInstancesRemoved(
		client,
		[...servicesWithRoutes, ...removed],
		plan.services.flatMap(registrationOperations),
	);
	const operations = [...keys.operations.map((kv) => ({ kv })), ...services];
	if (operations.length <= operationsMax || split) return { operations, stored, kept: keys.kept, removed };
	throw new DiscoError(
		"IMPORT_TOO_LARGE",
		`nothing was imported, because the import needs ${operations.length} changes and a transaction is limited to ${operationsMax}; add -split to use several transactions`,
	);
}

/** Writes the changes in as few transactions as possible. Errors: `IMPORT_REFUSED`, and those of the client. */
export async function commitChanges({ operations }: Changes, client: Client): Promise<void> {
	for (let at = 0; at < operations.length; at += operationsMax) {
		const result = await client.txn.apply(operations.slice(at, at + operationsMax));
		if (result.committed) continue;
		const progressNote = at === 0 ? "nothing was imported" : `only ${at} of ${operations.length} changes were made`;
		throw new DiscoError("IMPORT_REFUSED", `${progressNote}: ${result.errors[0]?.What}`);
	}
}
