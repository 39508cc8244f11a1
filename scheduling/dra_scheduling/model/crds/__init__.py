"""The custom resources: our own, KAI's and Karpenter's."""
