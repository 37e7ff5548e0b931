import { type Client, HttpStatusError } from "../../client/index.ts";
import { listWithMore } from "../../lib/text/lists.ts";

/** The number of services that are read at once. */
const readsMax = 16;
const namedMax = 3;

/**
 * Notices services that leave the list of `services` because the token may no longer read them. The list is passed on
 * as it is, because removing a rule is also how users retire a service, and that must not freeze their files.
 */
export function watchLostServices(client: Client): { readonly client: Client; problem(): string | undefined } {
	/** For each datacenter, the names of the last list and those that have left it but may still exist. */
	const known = new Map<string | undefined, readonly string[]>();
	const lost = new Map<string | undefined, readonly string[]>();

	const services: Client["catalog"]["services"] = async (options = {}) => {
		const result = await client.catalog.services(options);
		const { datacenter, signal, consistency } = options;
		const scope = { ...(datacenter && { datacenter }), ...(signal && { signal }), ...(consistency && { consistency }) };
		const isHidden = (name: string) =>
			client.health.service(name, scope).then(
				({ filteredByAcls, value }) => filteredByAcls === true && value.length === 0,
				(error: unknown) => {
					// A proxy that refuses this read for good must not keep the list from the templates.
					if (!(error instanceof HttpStatusError) || error.retryable) throw error;
					return false;
				},
			);

		const candidates = result.filteredByAcls ? (known.get(datacenter) ?? []) : [];
		const unread = candidates.filter((name) => !Object.hasOwn(result.value, name));
		let hidden: readonly string[] = [];
		// One hidden service is enough for the warning. The others wait for the next list.
		while (hidden.length === 0 && unread.length > 0) {
			const names = unread.splice(0, readsMax);
			const answers = await Promise.all(names.map(isHidden));
			hidden = names.filter((_, at) => answers[at]);
		}

		lost.set(datacenter, hidden);
		known.set(datacenter, [...hidden, ...unread, ...Object.keys(result.value)]);
		return result;
	};

	return {
		client: { ...client, catalog: { ...client.catalog, services } },
		problem() {
			const names = [...lost.values()].flat();
			return names.length === 0
				? undefined
				: `its token may no longer read ${listWithMore(names, namedMax)}, which its files now leave out; correct the token, or reload the tool if that is intended`;
		},
	};
}
