# What differs from kubelet's defaults; cgroupRoot and featureGates are added for each node.
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
enableServer: false
failCgroupV1: false
failSwapOn: false
makeIPTablesUtilChains: false
volumePluginDir: /var/lib/volume-plugins
# There is no DNS, but without an address every pod gets a warning.
resolvConf: ""
clusterDNS: [10.0.0.10]
# A full disk of the machine must neither evict pods nor remove images that cannot be pulled again.
evictionHard: {memory.available: 1Mi}
imageGCHighThresholdPercent: 100
localStorageCapacityIsolation: false
# The next attempt after a claim could not be prepared: one minute by default.
syncFrequency: 5s
nodeStatusUpdateFrequency: 2s
crashLoopBackOff: {maxContainerRestartPeriod: 2s}
