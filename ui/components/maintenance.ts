import { setMaintenance } from "../api/agents.ts";
import { startMaintenance, type Target } from "../api/maintenance.ts";
import { notify } from "./notices.tsx";

/** Puts nodes or instances into maintenance, and reports the result. `subject` names all of them. */
export async function startAndReport(targets: readonly Target[], subject: string, reason: string): Promise<void> {
	const start = ({ node, serviceId }: Target) => setMaintenance(node, serviceId, true, reason);
	const { count, failure, undo } = await startMaintenance(targets, start);

	if (count === 0) notify(`Nothing changed, because nothing of ${subject} was left to put into maintenance.`);
	else if (failure === "") notify(`Maintenance started for ${subject}.`, undo);
	else notify(`Maintenance started for only a part of ${subject}. ${failure}`, undo);
}
