import { type Client, HttpStatusError } from "../../client/index.ts";
import { listWithMore } from "../../lib/text/lists.ts";

/** The agent answers at most 64 questions about permissions at once. */
const questionsMax = 64;
const namedMax = 3;

/**
 * Notices services that leave the list of `services` because the token may no longer read them. The list is passed on
 * as it is, because removing a rule is also how users retire a service, and that must not freeze their files.
 */
export function watchLostServices(client: Client): { readonly client: Client; problem(): string | undefined } {
	/** The last list of each datacenter. */
	const lists = new Map<string | undefined, readonly string[]>();
	const lost = new Set<string>();

	const services: Client["catalog"]["services"] = async (options = {}) => {
		const result = await client.catalog.services(options);
		const { datacenter, signal } = options;
		const gone = (lists.get(datacenter) ?? []).filter((name) => !Object.hasOwn(result.value, name));

		for (let start = 0; result.filteredByAcls && start < gone.length; start += questionsMax) {
			const questions = gone
				.slice(start, start + questionsMax)
				.map((Segment) => ({ Resource: "service", Access: "read", Segment }) as const);
			const answers = await client.acl
				.authorize(questions, { ...(datacenter && { datacenter }), ...(signal && { signal }) })
				.catch((error: unknown) => {
					// A proxy may forward only GET requests.
					if (!(error instanceof HttpStatusError) || error.retryable) throw error;
					return [];
				});
			for (const { Allow, Segment = "" } of answers) if (!Allow) lost.add(Segment);
		}

		for (const name of lost) if (Object.hasOwn(result.value, name)) lost.delete(name);
		lists.set(datacenter, Object.keys(result.value));
		return result;
	};

	return {
		client: { ...client, catalog: { ...client.catalog, services } },
		problem: () =>
			lost.size === 0
				? undefined
				: `its token may no longer read ${listWithMore([...lost], namedMax)}, which its files now leave out; correct the token, or reload the tool if that is intended`,
	};
}
