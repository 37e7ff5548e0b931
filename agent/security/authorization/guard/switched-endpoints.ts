import { DiscoError } from "../../../../lib/errors.ts";
import {
	type AnyMethod,
	type Endpoints,
	findMethodKind,
	type GuardedEndpoints,
	guard,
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
	let current = first;
	const updates: (() => void)[] = [];
	const find = (family: keyof Endpoints, name: string) => (current[family] as Methods | undefined)?.[name];

	function delegate(family: keyof Endpoints, name: string): AnyMethod {
		let method = find(family, name) ?? aclOff;
		updates.push(() => {
			method = find(family, name) ?? aclOff;
		});

		if (findMethodKind(family, name) !== "read") return (...args) => method(...args);
		return (...args) => {
			const options = args[args.length - 1] as ReadOptions;
			const initialMethod = method;
			const result = initialMethod(...args);
			if (!(options.minIndex > 0)) return result;

			// If the endpoints were switched during the wait, read again, because the result may contain data that is no
			// longer allowed.
			return (result as Promise<unknown>).then((value) =>
				method === initialMethod ? value : method(...args.slice(0, -1), { ...options, minIndex: 0 }),
			);
		};
	}

	const families = { ...first, acl: Object.fromEntries(methodNames("acl").map((name) => [name, aclOff])) };
	const endpoints = Object.fromEntries(
		Object.entries(families).map(([family, methods]) => [
			family,
			Object.fromEntries(Object.keys(methods).map((name) => [name, delegate(family as keyof Endpoints, name)])),
		]),
	) as unknown as Endpoints;

	return {
		endpoints: {
			...endpoints,
			[guard]: {
				get dryRun() {
					return current[guard].dryRun;
				},
				get explain() {
					return current[guard].explain;
				},
				isAclOff: () => current.acl === undefined,
			},
		} as GuardedEndpoints,

		switchTo(next) {
			current = next;
			for (const update of updates) update();
		},
	};
}

async function aclOff(): Promise<never> {
	throw new DiscoError("ACL_OFF", "ACL support disabled");
}
