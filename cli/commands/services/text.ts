import { hostPort } from "../../../lib/net/ip-address.ts";
import { clippedLines, oneLine } from "../../../lib/terminal/columns.ts";
import { wrapText, wrapWithLabel } from "../../../lib/terminal/wrap.ts";
import { describeFileUses } from "../../../protocol/api/file-uses.ts";
import type { LostServer } from "../../../protocol/api/index.ts";
import { formatServingCount, type ServiceRow } from "../../../status/service-rows.ts";
import { formatLostServer } from "../../../status/text/lost-text.ts";
import type { Instance } from "./instances.ts";

/** A service with the addresses of its routes. */
export interface RoutedService extends ServiceRow {
	readonly routes: readonly string[];
}

const isPartlyInMaintenance = ({ state, servingCount }: ServiceRow) => state === "maint" && servingCount > 0;

/** Formats the output of `disco services`: one line per service, followed by the totals. */
export function formatServiceList(services: readonly RoutedService[], width: number): string {
	if (services.length === 0) return 'No services yet. Add one: "disco services register -name api -port 8080"\n';

	const rows = services.map((each) => {
		const [route = "-", ...otherRoutes] = each.routes;
		const routes = otherRoutes.length === 0 ? route : `${route} +${otherRoutes.length}`;
		return [each.name, each.state, formatServingCount(each), routes, each.tags.join(",") || "-"];
	});
	const lines = clippedLines([["SERVICE", "STATE", "SERVING", "ROUTE", "TAGS"], ...rows], {
		width,
		clips: [
			{ title: "TAGS", min: 8, keeps: "beginning" },
			{ title: "ROUTE", min: 16, keeps: "beginning" },
			{ title: "SERVICE", min: 12, keeps: "end" },
		],
	});

	const stateDescriptions = {
		DOWN: "down",
		degraded: "degraded",
		starting: "starting",
		maint: services.some(isPartlyInMaintenance) ? "with maintenance" : "in maintenance",
		healthy: "healthy",
	};
	const counts = Object.entries(stateDescriptions).flatMap(([countedState, description]) => {
		const count = services.filter(({ state }) => state === countedState).length;
		return count === 0 ? [] : [`${count} ${description}`];
	});
	return `${lines.join("")}\n${services.length} ${services.length === 1 ? "service" : "services"}: ${counts.join(", ")}\n`;
}

/**
 * Formats the output of `disco services NAME`: the overall status, the lost servers, the instances with their causes,
 * and the routes.
 */
export function formatServiceDetails(
	service: RoutedService,
	{
		instances,
		lost,
		width,
		nowMs,
	}: {
		readonly instances: readonly Instance[];
		readonly lost: readonly LostServer[];
		readonly width: number;
		readonly nowMs: number;
	},
): string {
	const { name, state, servingCount, instanceCount, routes, fault, cause } = service;
	const serving =
		instanceCount === 0
			? "no instances are left"
			: `${servingCount} of ${instanceCount} ${instanceCount === 1 ? "instance" : "instances"} serving`;
	// An ejection is shown below its instance. The instances do not show the other faults.
	const explanation = fault === undefined || fault === "ejected" ? serving : oneLine(cause);

	const verb = instances.some(({ State }) => State === "unknown") ? "was last" : "is";

	const blocks = [
		wrapText(`${oneLine(name)} ${verb} ${state === "maint" ? "in maintenance" : state}: ${explanation}.`, {
			indent: "",
			width,
		}),
		// `Instances: 0` omits the server's instance count, which covers all services and not just this one.
		lost.map((each) => formatLostServer({ ...each, Instances: 0 }, { width, nowMs })).join(""),
		formatInstances(instances, width),
		routes.length === 0 ? "" : wrapWithLabel("Routes: ", oneLine(routes.join(", ")), width),
	];
	return blocks.filter((block) => block !== "").join("\n");
}

/** Formats one line per instance. Its causes and files go on the lines below, so that they are never truncated. */
function formatInstances(instances: readonly Instance[], width: number): string {
	if (instances.length === 0) return "";

	const weightColumn = (text: string) => (instances.some(({ Weight }) => Weight !== 1) ? [text] : []);
	const rows = instances.map(({ ID, State, Starting, Node, Address, Port, Weight, Tags }) => [
		ID,
		Starting ? "starting" : State,
		Node,
		Port === 0 ? Address : hostPort(Address, Port),
		...weightColumn(String(Weight)),
		Tags.join(",") || "-",
	]);
	const [titles, ...lines] = clippedLines(
		[["INSTANCE", "STATE", "NODE", "ADDRESS", ...weightColumn("WEIGHT"), "TAGS"], ...rows],
		{
			width,
			clips: [
				{ title: "TAGS", min: 8, keeps: "beginning" },
				{ title: "NODE", min: 12, keeps: "end" },
				{ title: "INSTANCE", min: 20, keeps: "end" },
				{ title: "ADDRESS", min: 21, keeps: "end" },
			],
		},
	);

	const causes = instances.map(({ Causes, Files }) =>
		[...Causes, ...describeFileUses(Files)]
			.map((cause) => wrapText(oneLine(cause), { indent: "    ", width }))
			.join(""),
	);
	return `${titles}${lines.map((line, at) => `${line}${causes[at]}`).join("")}`;
}
