import { type Instance, readInstances, runForEach } from "../api/agents.ts";
import { useRead } from "../api/live.ts";
import { describeError } from "../api/request.ts";
import { pluralize } from "../words.ts";
import { StateIcon } from "./state.tsx";

interface RemainingProps {
	/** The names of the services, or a function that reads them. */
	readonly services: readonly string[] | (() => Promise<readonly string[]>);
	/** Returns whether an action affects an instance. */
	readonly isAffected: (instance: Instance) => boolean;
}

/** Maximum number of services whose instances are counted. Each service takes one request. */
const countedMax = 200;
/** Maximum number of services that the dialog lists. */
const shownMax = 10;

/** Shows how many instances of each service will still work after an action, the most affected service first. */
export function Remaining({ services, isAffected }: RemainingProps) {
	// The result is undefined while counting, and an error message if counting failed.
	const result = useRead(() => countRemaining({ services, isAffected }).catch(describeError), []);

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

/**
 * Counts the instances of each service (`all`), and those that would still work after the action (`left`). An instance
 * that is already down does not count as working.
 */
async function countRemaining({ services, isAffected }: RemainingProps) {
	const isWorking = ({ Checks: checks }: Instance) => checks.every(({ Status: status }) => status !== "critical");
	const counts: { service: string; left: number; all: number }[] = [];
	const names = typeof services === "function" ? await services() : services;
	await runForEach(names.slice(0, countedMax), async (service) => {
		const instances = await readInstances(service);
		const left = instances.filter((each) => isWorking(each) && !isAffected(each)).length;
		counts.push({ service, left, all: instances.length });
	});

	// Sort by the fraction `left / all`, then by name. Cross-multiplying avoids a division by zero.
	counts.sort((a, b) => a.left * b.all - b.left * a.all || (a.service < b.service ? -1 : 1));
	return { counts, total: names.length };
}
