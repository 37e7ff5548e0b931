import { type Instance, readInstances, runForEach } from "../api/agents.ts";
import { useRead } from "../api/live.ts";
import { describeError } from "../api/request.ts";
import { liveStatus } from "../api/situation.ts";
import { countRemainder, type Remainder } from "../remaining.ts";
import { pluralize } from "../words.ts";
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

export function useRemaining(withdrawal: Withdrawal | undefined): Count {
	return useRead(async () => withdrawal && countRemaining(withdrawal).catch(describeError), []);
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
			{counts.slice(0, shownMax).map(({ service, left, all }) => (
				<li key={service}>
					<StateIcon state={left === 0 ? "critical" : left * 2 <= all ? "warning" : "passing"} isSilent />
					{left === 0
						? `No instances of ${service} remain for its clients.`
						: `${left} of ${all} instances of ${service} ${left === 1 ? "remains" : "remain"}.`}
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

	// Sort by the fraction `left / all`, then by name. Cross-multiplying avoids a division by zero.
	counts.sort((a, b) => a.left * b.all - b.left * a.all || (a.service < b.service ? -1 : 1));
	return { counts, total: names.length };
}
