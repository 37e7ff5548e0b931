import { readFileSync, statSync } from "node:fs";
import { type PlannedReload, parseBoundPorts } from "../haproxy/index.ts";

const bindPattern = /^[ \t]*bind[ \t]+\S+/gm;
/** Matches a `bind` that certainly opens no other TCP port than the one that `parseBoundPorts` finds in it. */
const plainBindPattern = /bind\s+(?:["']?(?:unix@|abns@|quic[46]@|\/)|(?:ipv[46]@)?[\w.:*[\]-]*:\d+$)/;

/**
 * Describes a port that a reload adds, and that HAProxy could not open. We try the port, but HAProxy may have
 * other permissions or another network. So before its first attempt, only a port that is in use in its network counts.
 */
export async function findBlockedPort({
	text,
	loadedText,
	pid,
	hasFailed,
}: PlannedReload): Promise<string | undefined> {
	const loadedBinds: readonly string[] = loadedText.match(bindPattern) ?? [];
	if (loadedBinds.join() === (text.match(bindPattern) ?? []).join()) return undefined;

	const knowsOwnPorts = loadedBinds.length > 0 && loadedBinds.every((bind) => plainBindPattern.test(bind));
	if (!hasFailed && !(knowsOwnPorts && isLocalWithOneFile(pid))) return undefined;

	const { listeningFailure } = await import("../../lib/node/listening-failure.ts");
	const loaded = parseBoundPorts(loadedText);

	for (const [port, { host }] of parseBoundPorts(text)) {
		const failure = loaded.has(port) || port > 65_535 ? undefined : await listeningFailure(host, port);
		if (failure === "EADDRINUSE") return `its new port ${port} cannot be opened: Address already in use`;
		if (failure !== undefined && hasFailed) return `its new port ${port} cannot be opened: ${failure}`;
	}
	return undefined;
}

/** The name is checked because the ID may be from another PID namespace. Each network has its own inodes in /proc. */
function isLocalWithOneFile(pid: number): boolean {
	try {
		const isHaproxy = readFileSync(`/proc/${pid}/comm`, "utf8").includes("haproxy");
		const hasOneFile = readFileSync(`/proc/${pid}/cmdline`, "utf8").split("\0-f\0").length === 2;
		return isHaproxy && hasOneFile && statSync(`/proc/${pid}/net/tcp`).ino === statSync("/proc/self/net/tcp").ino;
	} catch {
		// We cannot see the process, so HAProxy must try the port itself.
		return false;
	}
}
