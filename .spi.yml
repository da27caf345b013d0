version: 1
builder:
  configs:
    - documentation_targets: [ProcessHub, HubTesting, Handoff, HubClient, HubGateway]
