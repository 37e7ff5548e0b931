import { useSignal } from "@preact/signals";
import { type Instance, readInstances, runForEach } from "../api/agents.ts";
import { describeError } from "../api/request.ts";
import { liveStatus } from "../api/situation.ts";
import { usePolled } from "../api/tools.ts";
import { countRemainder, type Remainder } from "../remaining.ts";
import { listNames, pluralize } from "../words.ts";
import { StateIcon } from "./state.tsx";

/** The instances that an action takes out of service. */
export interface Withdrawal {
	/** The name that the user must type if the action may leave a service without instances. */
	readonly name: string;
	/** The names of the services, or a function that reads them. */
	readonly services: readonly string[] | (() => Promise<readonly string[]>);
	readonly isAffected: (instance: Instance) => boolean;
}

/** It is undefined while counting, and an error message if counting failed. */
type Count = { readonly counts: readonly Remainder[]; readonly total: number } | string | undefined;

/** Maximum number of services whose instances are counted. Each service takes one request. */
const countedMax = 200;
/** Maximum number of services that the dialog lists. */
const shownMax = 10;

/** Keeps counting while the dialog is open. `recount` also counts at once, and returns the result. */
export function useRemaining(withdrawal: Withdrawal | undefined) {
	const remaining = useSignal<Count>(undefined);
	const recount = async () => {
		remaining.value = withdrawal && (await countRemaining(withdrawal).catch(describeError));
		return remaining.peek();
	};

	usePolled(async () => ({ value: await recount(), index: 0, isPartial: false }));
	return { remaining: remaining.value, recount };
}

/** Returns whether a service loses its last instances, or whether that could not be ruled out. */
export function mayTakeLast(result: Count): boolean {
	if (typeof result !== "object") return result !== undefined;
	return result.total > countedMax || result.counts.some(({ isLast }) => isLast);
}

/** Shows how many instances of each service will still serve after an action, the most affected service first. */
export function Remaining({ result }: { readonly result: Count }) {
	if (result === undefined) return <p class="quiet">Counting the instances…</p>;
	if (typeof result === "string") return <p>Failed to count the remaining instances: {result}</p>;

	const { counts, total } = result;
	if (total === 0) return null;

	return (
		<ul class="remaining">
			{counts.slice(0, shownMax).map(({ service, left, all, lostRoutes, isSticky, isLast }) => (
				<li key={service}>
					<StateIcon state={left === 0 || isLast ? "critical" : left * 2 <= all ? "warning" : "passing"} isSilent />
					{left === 0
						? `No instances of ${service} remain for its clients.`
						: `${left} of ${all} instances of ${service} ${left === 1 ? "remains" : "remain"}.`}
					{left > 0 && lostRoutes.length > 0 && ` None remains for ${listNames(lostRoutes)}.`}
					{isSticky && " Visitors with a sticky session stay on an instance in maintenance."}
				</li>
			))}
			{total > shownMax && <li class="quiet">and {pluralize(total - shownMax, "more service")}</li>}
		</ul>
	);
}

async function countRemaining({ services, isAffected }: Withdrawal): Promise<Count> {
	const counts: Remainder[] = [];
	const names = typeof services === "function" ? await services() : services;
	await runForEach(names.slice(0, countedMax), async (service) => {
		const instances = await readInstances(service);
		counts.push(countRemainder(service, instances, liveStatus.peek().value?.Routes ?? [], isAffected));
	});

	// Sort the losses first, then by the fraction `left / all`, then by name. Cross-multiplying avoids a division by
	// zero.
	counts.sort(
		(a, b) =>
			Number(b.isLast) - Number(a.isLast) || a.left * b.all - b.left * a.all || (a.service < b.service ? -1 : 1),
	);
	return { counts, total: names.length };
}
