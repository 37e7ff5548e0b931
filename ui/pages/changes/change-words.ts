import { isMaintenanceCheck, type TimelineEntry } from "../../../protocol/api/index.ts";
import { leaderlessSinceMs } from "../../../protocol/api/timeline.ts";
import { lostServers } from "../../api/situation.ts";
import { checkName } from "../../components/checks.tsx";
import { formatTime } from "../../components/time.tsx";
import { isCausedByLoss, isLoss } from "../../situation.ts";
import { pluralize } from "../../words.ts";
import type { Group } from "./change-list.ts";

const statusLabels: Readonly<Record<string, string>> = { passing: "Healthy", warning: "Warning", critical: "Down" };

const statusLabel = (status: TimelineEntry["After"]) => statusLabels[status ?? ""] ?? status;

/** A removal with an author is a deregistration, such as by the node's own agent when it returns. */
const isCausedByLostServer = (entry: TimelineEntry) =>
	!entry.Author && (isLoss(entry) || lostServers.value.some((server) => isCausedByLoss(server, entry)));

/** An instance that uses its node's address is recorded with only a port, such as `:80`. */
const formatLocation = (text: TimelineEntry["After"]) => text?.replace(/^:(?=\d)/, "port ");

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
	const [isNew, isRemoved] = [before === undefined, after === undefined];

	// An entry with a first time summarizes many changes to a flapping object.
	if (entry.FirstTime !== undefined) {
		const currentState = isRemoved
			? ", now gone"
			: kind === "check"
				? `, now ${statusLabel(after)?.toLowerCase()}`
				: "";
		return `Changed ${changes} times since ${formatTime(entry.FirstTime)}${currentState}`;
	}

	switch (kind) {
		case "key": {
			const verb = isRemoved ? "Deleted" : isNew ? "Created" : "Changed";
			return changes === undefined ? verb : `${verb} ${pluralize(changes, "key")}`;
		}
		case "lock":
			return isRemoved ? "Released" : "Acquired";
		case "session":
			return isRemoved ? `Session ${before} ended` : `Session ${after} began`;
		case "leader": {
			const sinceMs = leaderlessSinceMs(entry);
			if (sinceMs !== undefined)
				return `Became the leader after an outage; nothing was recorded since ${formatTime(sinceMs)}`;
			return isNew ? "Became the leader" : `Became the leader after ${before}`;
		}
		case "check": {
			if (isMaintenanceCheck(check)) return isRemoved ? "Maintenance ended" : "Maintenance started";
			const title = `Check “${checkName({ CheckID: check, Name: name })}”`;
			if (isRemoved) return `${title} removed`;

			const from = entry.Starting === "before" ? "Starting" : statusLabel(before);
			const to = entry.Starting === "after" ? "starting" : statusLabel(after)?.toLowerCase();
			return isNew ? `${title} added: ${to}` : `${from} → ${to}`;
		}
		case "service":
		case "node":
			if (isRemoved && isCausedByLostServer(entry))
				return kind === "node" ? "Stopped responding and was removed" : `Lost with ${entry.Node}`;
			if (isRemoved) return kind === "node" ? "Left the catalog" : "Deregistered";
			if (!isNew)
				return group.length === 1 ? `${formatLocation(before)} → ${formatLocation(after)}` : "Registration updated";
			return group.length === 1 && after ? `Registered at ${formatLocation(after)}` : "Registered";
	}
}

/** Returns who made a change, and their note. */
export function describeAuthor({ Kind, Author, Note, After }: TimelineEntry): string {
	if (Kind === "leader") return "";

	// An agent deregisters a service with the token that registered it, whoever has asked for that.
	const isKnown = Kind !== "check" && (Kind !== "service" || After !== undefined);
	const by = Kind === "service" ? "with the token of" : "by";
	return [isKnown && Author && `${by} ${Author}`, Note && `“${Note}”`].filter(Boolean).join(": ");
}
