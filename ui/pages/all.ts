/**
 * Exports all pages, so that they are bundled into one file. The browser preloads them all anyway, and one file
 * compresses about a sixth better than a file per page.
 */
export { AccessSection } from "./access/access-section.tsx";
export { ChangesSection } from "./changes/changes-section.tsx";
export { ClusterSection } from "./cluster/cluster-section.tsx";
export { EventsPage } from "./events.tsx";
export { KeysSection } from "./keys/keys-section.tsx";
export { LocksPage } from "./locks.tsx";
export { NodesSection } from "./nodes/nodes-section.tsx";
export { OverviewPage } from "./overview/overview.tsx";
export { QueriesSection } from "./queries/queries-section.tsx";
export { RoutesPage } from "./routes/routes.tsx";
export { ServicesSection } from "./services/services-section.tsx";
export { ToolsPage } from "./tools/tools.tsx";
