/** Makes a deployment keep the images that a rollback has restored. */
import { atNode } from "../../protocol/catalog/instance-name.ts";
import { type Host, projectOnHost } from "../adapters/hosts.ts";
import { deployError } from "../errors.ts";
import type { Project, Service } from "../plan/project.ts";
import { withoutEnded } from "../plan/withdrawals.ts";
import { onAllHosts, type Session } from "../session.ts";
import { findImageName, type Releases } from "./releases.ts";
import type { Plan } from "./sequence.ts";
import { planProject } from "./survey.ts";

/** Plans a deployment in which no service gets an image back that was rolled back. */
export async function planWithoutWithdrawn(releases: Releases, session: Session): Promise<Plan> {
	const { project, userOptions } = session;
	const hasRecords = Object.keys(releases.withdrawals).length > 0 && !userOptions.allowsRolledBack;
	const withdrawals = hasRecords ? withoutEnded(releases.withdrawals, await releases.readCurrentImages()) : {};
	const request = ["disco deploy -allow-rolled-back", userOptions.selectionFlags].filter(Boolean).join(" ");

	const projects = new Map<Host, Project>();
	const keptNames = new Set<string>();
	const hosts = await onAllHosts(session.hosts, async (original) => {
		const kept: Service[] = [];
		for (const service of projectOnHost(project, original).services) {
			const withdrawal = withdrawals[atNode(service.name, original.node)];
			if (withdrawal === undefined) continue;

			const id = (await original.engine.image(service.image))?.Id ?? withdrawal.Kept.Id;
			if (!withdrawal.Ids.includes(id)) {
				if (id !== withdrawal.Kept.Id)
					session.output.line(
						`This ends the rollback of ${service.name}, because ${service.image} has other content now.`,
					);
				continue;
			}

			const image = await findImageName(original.engine, project.name, withdrawal.Kept);
			if (image === undefined)
				throw deployError(
					`${service.image} was rolled back, and the image that replaced it no longer exists on ${original.node}. Deploy another image of ${service.name}, or run: ${request}`,
				);
			kept.push({ ...service, image });
			keptNames.add(service.name);
		}

		const host = kept.length === 0 ? original : { ...original, compose: await original.compose.withImages(kept) };
		const services = project.services.map((service) => kept.find(({ name }) => name === service.name) ?? service);
		projects.set(host, { ...project, services });
		return host;
	});

	const plan = await planProject(
		{ ...session, hosts: hosts as Session["hosts"] },
		(host) => projects.get(host) as Project,
	);
	if (keptNames.size === 0) return plan;

	const added = plan.targets.find(
		({ key, service, containers }) => keptNames.has(service.name) && containers.length === 0 && !(key in withdrawals),
	);
	if (added !== undefined)
		throw deployError(
			`${added.host.node} would get the version of ${added.service.name} that was rolled back on the other machines. Deploy another image, or run: ${request}`,
		);

	const names = [...keptNames].join(", ");
	const note = `Your files name an image of ${names} that was rolled back, so the older one stays until you pass -allow-rolled-back.`;
	return { ...plan, note };
}
