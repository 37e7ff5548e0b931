import { groupBy } from "../../lib/collections/group-by.ts";
import type { Tool, Use } from "../../protocol/api/index.ts";
import type { Facts } from "../facts.ts";
import { about, type Finding, warning } from "../finding.ts";

/** The statuses that `haproxyServers` and `nginxServers` select. */
const proxyStatuses = "passing,warning";

/**
 * Reports a proxy that has no server for a registered service, because it selects only tags that no instance has. A
 * tag without instances is normal next to one with instances, as for a canary, so all files of a tool count together.
 */
export function findUnmatchedTags({ summaries = [], tools, isFiltered }: Facts): readonly Finding[] {
	const selective = tools.filter(({ Files }) => Files.some(({ Uses }) => Uses.some(selectsServersByTag)));
	// A hidden instance may have the tag.
	if (selective.length === 0 || isFiltered) return [];

	const tagsByService = new Map(
		summaries.map(({ Name, Tags }) => [Name.toLowerCase(), (Tags ?? []).map((tag) => tag.toLowerCase())]),
	);
	return selective.flatMap((tool) => findForTool(tool, tagsByService));
}

function findForTool({ Name, Host, Files }: Tool, tagsByService: ReadonlyMap<string, readonly string[]>): Finding[] {
	const serviceUses = Files.flatMap(({ Uses }) => Uses.filter(({ Kind }) => Kind === "service"));

	return [...groupBy(serviceUses, (use) => use.Name.toLowerCase())].flatMap(([service, uses]) => {
		const existing = tagsByService.get(service);
		if (existing === undefined || !uses.some(selectsServersByTag)) return [];
		if (uses.some(({ Tag }) => Tag === undefined || existing.includes(Tag.toLowerCase()))) return [];

		const wanted = [...new Set(uses.map(({ Tag }) => JSON.stringify(Tag)))].join(" or ");
		const reason = `no instance of ${service} has the tag ${wanted}`;
		const advice = "correct the tag in the template or in the key that selects it, or start an instance with that tag";
		const details = { ...about("tool", `${Name} on ${Host}`), Reason: reason };
		return [warning("tool-not-ready", `${Name} on ${Host} lists no server: ${reason}`, advice, details)];
	});
}

function selectsServersByTag({ Tag, Statuses }: Use): boolean {
	return Tag !== undefined && Statuses === proxyStatuses;
}
