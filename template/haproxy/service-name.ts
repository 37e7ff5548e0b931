import { pause } from "../../lib/env/index.ts";
import {
	type Dependency,
	isServiceText,
	namedInList,
	namedServiceDependency,
	type ServiceNameRecord,
	serviceDependency,
	servicesDependency,
} from "../dependencies/index.ts";

/**
 * How often to resolve a name again while it has no instances, because the service it refers to may be registered
 * later.
 */
const emptyWaitMs = 5_000;

/**
 * Returns a dependency on the instances of `[TAG.]NAME[@DATACENTER][~NEAR]`. It includes instances in every state,
 * because draining instances must be distinguished from removed ones.
 *
 * A name with dots or other unusual characters is looked up in the list of services: `shop.api` means the service with
 * that name if it exists, and otherwise the service `api` with the tag `shop`. Error: `DEPENDENCY_FORMAT`.
 */
export function instancesDependency(service: string): Dependency {
	const text = `${service}|any`;
	const [, name = "", datacenter] = /^([^@~]*)(?:@([\w.-]+))?/.exec(service) ?? [];
	const isUsual = isServiceText(text);
	if ((isUsual && !name.includes(".")) || name === "" || service.includes("|")) return serviceDependency(text);

	const otherwise = isUsual ? serviceDependency(text) : namedServiceDependency(`any|${service}`);
	const list = servicesDependency(datacenter === undefined ? "" : `@${datacenter}`);
	let previous: Dependency | undefined;
	let wasEmpty = false;

	return {
		id: otherwise.id,
		async fetch(context, query) {
			const { value } = await list.fetch(context, { ...query, index: 0, waitMs: 0 });
			const meant = namedInList(text, () => value as readonly ServiceNameRecord[]) ?? otherwise;

			// An index is valid only for the query that returned it.
			const isSame = previous?.id === meant.id;
			previous = meant;

			const reply = await meant.fetch(context, {
				...query,
				index: isSame ? query.index : 0,
				waitMs: wasEmpty ? Math.min(query.waitMs, emptyWaitMs) : query.waitMs,
			});
			wasEmpty = Array.isArray(reply.value) && reply.value.length === 0;
			return reply;
		},
	};
}

/** Matches the names that agents accept in the path of a request. */
const printable = /^[\p{L}\p{M}\p{N}\p{P}\p{S} ]*$/u;

/**
 * Returns a dependency on the instances, in every state, of the service with exactly this name. A name that cannot be
 * looked up yields no instances, so that one such registration does not prevent the file from being written.
 */
export function namedInstancesDependency(name: string): Dependency {
	const dependency = namedServiceDependency(`any|${name}`);
	if (printable.test(name)) return dependency;

	return {
		id: dependency.id,
		async fetch({ clock }, { index, waitMs, signal }) {
			if (index > 0) await pause(waitMs, clock, signal);
			return { value: [], index: 1, lastContactMs: 0 };
		},
	};
}
