export { routeTrafficBody, parseTrafficQuestion } from "./balancer-traffic.ts";
export { turnBody, turnBytesMax, toBalancerTurn } from "./balancer-turn.ts";
export { CommitTimes } from "./commit-times.ts";
export { consumerEndpoints } from "./consumer-endpoints.ts";
export { ConsumerLog, type LookupPeriod } from "./consumer-log.ts";
export { announcementBody, toAnnouncement, encodeRenewal, parseSubject } from "./report.ts";
export { turnWaitMs } from "./request-relay.ts";
