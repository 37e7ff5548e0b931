import { useLive } from "../../api/live.ts";
import { readOverview } from "../../api/overview.ts";
import { doubtOf, findings, liveServers, liveServices, liveTools, lost } from "../../api/situation.ts";
import { Icon } from "../../parts/icon.tsx";
import { Heading, Loaded, Section, Skeleton } from "../../parts/page.tsx";
import { linkTo } from "../../router.ts";
import { verdictOf } from "../../verdict.ts";
import { isRoutine } from "../changes/change-list.ts";
import { ChangeRows } from "../changes/change-rows.tsx";
import { nodesOf } from "../nodes/node-states.ts";
import { Attention } from "./attention.tsx";
import { Totals } from "./totals.tsx";
import { VerdictCard } from "./verdict-card.tsx";

const changesMax = 6;

/** Is anything wrong now? */
export function OverviewPage() {
	const live = useLive(readOverview).value;
	const nodes = nodesOf(live.value?.nodes ?? [], lost.value);
	const all = [liveServices.value, liveServers.value, liveTools.value, live];
	const others = nodes.filter(({ isLost }) => !isLost);
	const verdict = verdictOf({ ...findings.value, nodes: others, doubt: doubtOf(all) });
	// A verdict from a part of the answers would change before the reader's eyes.
	if (
		all.some(({ value, failure }) => value === undefined && failure === undefined) &&
		all.every(({ failure }) => !failure)
	) {
		return (
			<>
				<Heading text="Overview" />
				<Skeleton />
			</>
		);
	}
	return (
		<>
			<VerdictCard verdict={verdict} />
			<Loaded live={live}>
				{({ changes }) => (
					<>
						<Totals nodes={nodes} />
						<Attention nodes={others} />
						<Section
							title="Recent changes"
							actions={
								<a class="button plain small" href={linkTo("changes")}>
									All changes
									<Icon name="right" />
								</a>
							}
						>
							<ChangeRows entries={changes.filter((entry) => !isRoutine(entry))} rowsMax={changesMax}>
								<p class="empty">No recent change is known.</p>
							</ChangeRows>
						</Section>
					</>
				)}
			</Loaded>
		</>
	);
}
