import type { LogRules } from '../../common/model/log-schema.ts';
import { RESTORE_MASTER } from '../shared/redis/log-repairs.ts';
import { createRedisLogRules } from '../shared/redis/logs.ts';

export const REDIS_SENTINEL_LOG_RULES: LogRules = createRedisLogRules(RESTORE_MASTER);
