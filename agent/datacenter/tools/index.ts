export { parseTrafficQuestion, routeTrafficBody } from "./balancer-traffic.ts";
export { toBalancerTurn, turnBody, turnBytesMax } from "./balancer-turn.ts";
export { CommitTimes } from "./commit-times.ts";
export { announcementBody, announcementBytesMax, encodeRenewal, parseSubject, toAnnouncement } from "./report.ts";
export { turnWaitMs } from "./request-relay.ts";
export { toolEndpoints } from "./tool-endpoints.ts";
export { ToolLog } from "./tool-log.ts";
export { keepToolsFile } from "./tools-file.ts";
