export const ELASTICSEARCH_GUIDES = {
  addNode:
    'https://www.elastic.co/docs/deploy-manage/maintenance/add-and-remove-elasticsearch-nodes',
  nodeTool: 'https://www.elastic.co/docs/reference/elasticsearch/command-line-tools/node-tool',
} as const;
