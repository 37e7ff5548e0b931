import { groupBy } from "../../lib/collections/group-by.ts";
import type { Facts } from "../facts.ts";
import { about, type Finding, warning } from "../finding.ts";
import { listReportedContainers } from "../left-behind.ts";

/** Reports a service that several Compose projects on one machine provide with instances that look the same. */
export function findSharedNames({ tools }: Facts): readonly Finding[] {
	const uses = listReportedContainers(tools).flatMap(({ Node, Project, SharedNames = [] }) =>
		SharedNames.map((name) => ({ name, node: Node, project: Project })),
	);

	return [...groupBy(uses, ({ name }) => name)].flatMap(([name, ofName]) =>
		[...groupBy(ofName, ({ node }) => node)].flatMap(([node, ofNode]) => {
			// The caller's token may hide all projects but one.
			const projects = [...new Set(ofNode.map(({ project }) => project))].sort();
			if (projects.length < 2) return [];

			return warning(
				"service-shared",
				`the Compose projects ${projects.join(" and ")} on ${node} share the service ${name}, so its clients reach any of them`,
				"give each project its own service name; if they share it on purpose, give each its own tag with SERVICE_TAGS",
				about("service", name),
			);
		}),
	);
}
