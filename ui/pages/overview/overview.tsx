import { useLive } from "../../api/live.ts";
import { readOverview } from "../../api/overview.ts";
import { liveStatus, lostServers } from "../../api/situation.ts";
import { Icon } from "../../components/icon.tsx";
import { Heading, Loaded, Section, Skeleton } from "../../components/page.tsx";
import { linkTo } from "../../router.ts";
import { isRoutine } from "../changes/change-list.ts";
import { ChangeRows } from "../changes/change-rows.tsx";
import { buildNodeStates } from "../nodes/node-states.ts";
import { Attention } from "./attention.tsx";
import { StatusCard } from "./status-card.tsx";
import { Totals } from "./totals.tsx";

const changesMax = 6;

/** Shows whether anything is wrong right now. */
export function OverviewPage() {
	const live = useLive(readOverview).value;
	const nodes = buildNodeStates(live.value?.nodes ?? [], lostServers.value);

	if (liveStatus.value.value === undefined && liveStatus.value.failure === undefined) {
		return (
			<>
				<Heading text="Overview" />
				<Skeleton />
			</>
		);
	}

	return (
		<>
			<StatusCard />
			<Loaded live={live}>{() => <Totals nodes={nodes} />}</Loaded>
			<Attention />
			{live.value !== undefined && (
				<Section
					title="Recent changes"
					actions={
						<a class="button plain small" href={linkTo("changes")}>
							All changes
							<Icon name="right" />
						</a>
					}
				>
					<ChangeRows entries={live.value.changes.filter((entry) => !isRoutine(entry))} rowsMax={changesMax}>
						<p class="empty">No recent changes.</p>
					</ChangeRows>
				</Section>
			)}
		</>
	);
}
