/**
 * Notices a disco-template that was stopped since the last release. Such a tool has left the agent's list, but its
 * proxy still sends requests to the containers of that release.
 */
import { toFields, toStrings } from "../../lib/json/record-fields.ts";
import { parseObject } from "../../protocol/catalog/deployments.ts";
import { deployError } from "../errors.ts";
import { instancesOf, isRunning } from "../plan/container.ts";
import { listFileNames } from "../plan/files.ts";
import { findCalledInstances } from "./called-instances.ts";
import { readContainers, type Target } from "./target.ts";

/** By `SERVICE@NODE`, the IDs of the containers that a command has left running, and the files that used them. */
export type KnownFiles = Readonly<Record<string, Readonly<Record<"Containers" | "Files", readonly string[]>>>>;

/** Reads them from the text of the release history. */
export function parseKnownFiles(text: string): KnownFiles {
	const entries = Object.entries(toFields(parseObject(text)["UsedBy"])).map(([key, record]) => {
		const { Containers, Files } = toFields(record);
		return [key, { Containers: toStrings(Containers), Files: toStrings(Files) }];
	});
	return Object.fromEntries(entries);
}

/** Returns the records after a command. Those of unchanged services stay, because their tool may be stopped now. */
export async function updateKnownFiles(earlier: KnownFiles, targets: readonly Target[]): Promise<KnownFiles> {
	const records = new Map(Object.entries(earlier));

	for (const target of targets.filter(({ action }) => action !== "none")) {
		const { host, key, hasRoute } = target;
		records.delete(key);
		// Whoever moves from a template to a route retires the template.
		if (hasRoute) continue;

		const containers = (await readContainers(target)).filter(isRunning);
		const Files = listFileNames(await findCalledInstances(host, containers, await host.agent.instances(), () => false));
		if (Files.length > 0) records.set(key, { Containers: containers.map(({ Id }) => Id), Files });
	}
	return Object.fromEntries(records);
}

/** Refuses to remove containers if a machine whose files used them now reports no such file. */
export async function requireKnownFiles(known: KnownFiles, targets: readonly Target[]): Promise<void> {
	for (const { key, host, service, obsolete, called, hasRoute } of targets) {
		const { Containers = [], Files = [] } = known[key] ?? {};
		const listed = obsolete.filter((each) => isRunning(each) && Containers.includes(each.Id));
		if (hasRoute || listed.length === 0 || !host.seesFiles) continue;

		const isOn = (node: string) => (name: string) => name.endsWith(` on ${node}`);
		const silentNodes = host.nodes.filter((node) => !listFileNames(called).some(isOn(node)));
		const missing = Files.filter((name) => silentNodes.some((node) => isOn(node)(name)));
		if (missing.length === 0 || instancesOf(listed, await host.agent.instances()).length === 0) continue;

		throw deployError(
			`${missing.join(", ")} used ${service.name} at its last release, but no disco-template reports that now, so a proxy would keep the old containers. Nothing was replaced. Start that tool, and repeat this command. If no template needs the service any more, run this once: docker compose up -d --force-recreate ${service.name}`,
		);
	}
}
