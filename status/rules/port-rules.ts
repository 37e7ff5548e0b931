import type { Facts } from "../facts.ts";
import { about, type Finding, warning } from "../finding.ts";

/**
 * Reports a file that names a service whose healthy instances are all unpublished containers on other machines. A file
 * that lists all services is exempt, because it also meets the databases of other machines.
 */
export function findUnpublishedPorts({ summaries = [], tools }: Facts): readonly Finding[] {
	const confined = new Map(
		summaries.flatMap(({ Name, OnlyOn }) => (OnlyOn ? [[Name.toLowerCase(), { Name, OnlyOn }] as const] : [])),
	);
	if (confined.size === 0) return [];

	const files = tools.flatMap(({ Node, Files }) =>
		Files.filter(({ NamesServices }) => NamesServices).map((file) => ({ ...file, Node })),
	);

	return files.flatMap(({ Node, Name: template, Destination, Uses }) => {
		const used = Uses.flatMap(({ Kind, Name }) => (Kind === "service" && confined.get(Name.toLowerCase())) || []);
		const unreachable = [...new Set(used)].filter(({ OnlyOn }) => !OnlyOn.includes(Node));

		return unreachable.map(({ Name, OnlyOn }) =>
			warning(
				"port-unpublished",
				`${Destination || template} on ${Node} has no instance of ${Name}: it runs only on ${OnlyOn.join(", ")}, without a published port`,
				`start an instance on ${Node}, or publish the container's port on its machine's private address`,
				about("service", Name),
			),
		);
	});
}
