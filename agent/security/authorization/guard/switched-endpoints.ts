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

/** Endpoints whose implementation can be replaced while they are in use, for example when ACLs are enabled. */
export interface SwitchedEndpoints {
	readonly endpoints: GuardedEndpoints;
	/** Uses `next` for all later requests. Blocking queries that are already waiting also get their results from it. */
	switchTo(next: GuardedEndpoints): void;
}

type Methods = Readonly<Record<string, AnyMethod | undefined>>;

/**
 * Returns endpoints that delegate to `first` until `switchTo` is called. They always include the ACL endpoints, which
 * fail with `ACL_OFF` while the current implementation has none. The indirection costs one extra function call per
 * request.
 */
export function switchEndpoints(first: GuardedEndpoints): SwitchedEndpoints {
	let current = first;
	// Each delegate caches its target method. These callbacks refresh the cached methods after a switch.
	const updates: (() => void)[] = [];
	const findMethod = (family: keyof Endpoints, name: string) => (current[family] as Methods | undefined)?.[name];

	function delegate(family: keyof Endpoints, name: string): AnyMethod {
		let method = findMethod(family, name) ?? aclOff;
		updates.push(() => {
			method = findMethod(family, name) ?? aclOff;
		});

		if (findMethodKind(family, name) !== "read") return (...args) => method(...args);

		return (...args) => {
			const options = args[args.length - 1] as ReadOptions;
			const initialMethod = method;
			const result = initialMethod(...args);
			if (!(options.minIndex > 0)) return result;

			// This is a blocking query. If the endpoints are switched while it waits, read again from the new ones, because
			// the result may contain data that the token may no longer read.
			return (result as Promise<unknown>).then((value) =>
				method === initialMethod ? value : method(...args.slice(0, -1), { ...options, minIndex: 0 }),
			);
		};
	}

	const families = { ...first, acl: Object.fromEntries(methodNames("acl").map((name) => [name, aclOff])) };
	const delegateFamily = (family: string, methods: object) =>
		Object.fromEntries(Object.keys(methods).map((name) => [name, delegate(family as keyof Endpoints, name)]));
	const endpoints = Object.fromEntries(
		Object.entries(families).map(([family, methods]) => [family, delegateFamily(family, methods)]),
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
