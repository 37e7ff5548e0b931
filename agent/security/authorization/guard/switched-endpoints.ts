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

/** Endpoints whose checks can be replaced while they are used. */
export interface SwitchedEndpoints {
	readonly endpoints: GuardedEndpoints;
	/** Uses these from the next request on. Waiting requests are answered by them, too. */
	switchTo(next: GuardedEndpoints): void;
}

type Methods = Readonly<Record<string, AnyMethod | undefined>>;

/**
 * Returns endpoints that begin as `first`. Those of access control always exist, but fail with `ACL_OFF` while the present ones have none. A call
 * costs one more function call.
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
			// The answer to a long wait may contain what is not allowed any more.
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
