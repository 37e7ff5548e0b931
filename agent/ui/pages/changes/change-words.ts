import { isMaintenanceCheck, type TimelineEntry } from "../../../../lib/api/index.ts";
import { lostServers } from "../../api/situation.ts";
import { checkName } from "../../components/checks.tsx";
import { formatTime } from "../../components/time.tsx";
import { isCausedByLoss } from "../../situation.ts";
import { pluralize } from "../../words.ts";
import type { Group } from "./change-list.ts";

const statusWords: Readonly<Record<string, string>> = { passing: "Healthy", warning: "Warning", critical: "Down" };

const statusWord = (status: TimelineEntry["After"]) => statusWords[status ?? ""] ?? status;

const isLoss = (entry: TimelineEntry) => lostServers.value.some((server) => isCausedByLoss(server, entry));

/** Describes what happened, without revealing key values: `Healthy → down`, `Maintenance started`, `Created`. */
export function describeChange(group: Group): string {
	const [entry] = group;
	const {
		Kind: kind,
		CheckID: check = "",
		CheckName: name = "",
		Before: before,
		After: after,
		Changes: changes,
	} = entry;
	const [isNew, isGone] = [before === undefined, after === undefined];

	// An entry with a first time summarizes many changes to a flapping object.
	if (entry.FirstTime !== undefined) {
		const currentState = isGone ? ", now gone" : kind === "check" ? `, now ${statusWord(after)?.toLowerCase()}` : "";
		return `Changed ${changes} times since ${formatTime(entry.FirstTime)}${currentState}`;
	}

	switch (kind) {
		case "key": {
			const verb = isGone ? "Deleted" : isNew ? "Created" : "Changed";
			return changes === undefined ? verb : `${verb} ${pluralize(changes, "key")}`;
		}
		case "lock":
			return isGone ? "Released" : "Acquired";
		case "session":
			return isGone ? `Session ${before} ended` : `Session ${after} began`;
		case "leader":
			return isNew ? "Became the leader" : `Became the leader after ${before}`;
		case "check": {
			if (isMaintenanceCheck(check)) return isGone ? "Maintenance ended" : "Maintenance started";
			const title = `Check “${checkName({ CheckID: check, Name: name })}”`;
			if (isGone) return `${title} removed`;

			const prefix = isNew ? `${title} added:` : `${statusWord(before)} →`;
			return `${prefix} ${statusWord(after)?.toLowerCase()}`;
		}
		case "service":
		case "node":
			if (isGone && isLoss(entry))
				return kind === "node" ? "Stopped responding and was removed" : `Lost with ${entry.Node}`;
			if (isGone) return kind === "node" ? "Left the catalog" : "Deregistered";
			if (!isNew) return group.length === 1 ? `${before} → ${after}` : "Registration updated";
			return group.length === 1 ? `Registered at ${after}` : "Registered";
	}
}
