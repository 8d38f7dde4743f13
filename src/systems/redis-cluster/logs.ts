import type { LogRules } from '../../common/model/log-schema.ts';
import { PROMOTE_REPLICA } from '../shared/redis/log-repairs.ts';
import { createRedisLogRules } from '../shared/redis/logs.ts';

export const REDIS_CLUSTER_LOG_RULES: LogRules = createRedisLogRules(PROMOTE_REPLICA);
