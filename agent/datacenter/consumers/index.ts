export { routeTrafficBody, trafficQuestionOf } from "./balancer-traffic.ts";
export { turnBody, turnBytesMax, turnOf } from "./balancer-turn.ts";
export { CommitTimes } from "./commit-times.ts";
export { consumerEndpoints } from "./consumer-endpoints.ts";
export { ConsumerLog, type LookupPeriod } from "./consumer-log.ts";
export { announcementBody, announcementOf, renewalOf, subjectOf } from "./report.ts";
export { turnWaitMs } from "./request-relay.ts";
