import type { LogRules } from '../../common/model/log-schema.ts';
import { createSearchLogRules } from '../elasticsearch/logs.ts';

export const OPENSEARCH_LOG_RULES: LogRules = createSearchLogRules('opensearch-node');
