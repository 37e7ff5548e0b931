import { DiscoError } from "../../../../lib/errors.ts";
import {
	type AnyMethod,
	type Endpoints,
	type GuardedEndpoints,
	guard,
	kindOf,
	methodNames,
	type ReadOptions,
} from "../../../endpoints/index.ts";

/** Endpoints whose guard can be replaced while they are in use. */
export interface SwitchedEndpoints {
	readonly endpoints: GuardedEndpoints;
	/** Uses `next` for all later requests. Blocking queries that are already waiting also get their results from it. */
	switchTo(next: GuardedEndpoints): void;
}

type Methods = Readonly<Record<string, AnyMethod | undefined>>;

/**
 * Returns endpoints that initially delegate to `first`. The ACL endpoints always exist, but fail with `ACL_OFF` while
 * the current delegate has none. The indirection costs one extra function call per request.
 */
export function switchEndpoints(first: GuardedEndpoints): SwitchedEndpoints {
	let present = first;
	const updates: (() => void)[] = [];
	const find = (family: keyof Endpoints, name: string) => (present[family] as Methods | undefined)?.[name];

	function passOn(family: keyof Endpoints, name: string): AnyMethod {
		let method = find(family, name) ?? aclOff;
		updates.push(() => {
			method = find(family, name) ?? aclOff;
		});

		if (kindOf(family, name) !== "read") return (...asked) => method(...asked);
		return (...asked) => {
			const options = asked[asked.length - 1] as ReadOptions;
			const begun = method;
			const result = begun(...asked);
			if (!(options.minIndex > 0)) return result;

			// If the endpoints were switched during the wait, read again, because the result may contain data that is no
			// longer allowed.
			return (result as Promise<unknown>).then((value) =>
				method === begun ? value : method(...asked.slice(0, -1), { ...options, minIndex: 0 }),
			);
		};
	}

	const families = { ...first, acl: Object.fromEntries(methodNames("acl").map((name) => [name, aclOff])) };
	const endpoints = Object.fromEntries(
		Object.entries(families).map(([family, methods]) => [
			family,
			Object.fromEntries(Object.keys(methods).map((name) => [name, passOn(family as keyof Endpoints, name)])),
		]),
	) as unknown as Endpoints;

	return {
		endpoints: {
			...endpoints,
			[guard]: {
				get dryRun() {
					return present[guard].dryRun;
				},
				get explain() {
					return present[guard].explain;
				},
				isAclOff: () => present.acl === undefined,
			},
		} as GuardedEndpoints,

		switchTo(next) {
			present = next;
			for (const update of updates) update();
		},
	};
}

async function aclOff(): Promise<never> {
	throw new DiscoError("ACL_OFF", "ACL support disabled");
}
