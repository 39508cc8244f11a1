// Package nvfm stands in for the bindings to NVIDIA's Fabric Manager, so that the driver compiles. Every call fails.
// Only the gate FabricManagerPartitioning, which is off, would make one.
package nvfm

type (
	Return            string
	Interface         struct{}
	Handle            struct{}
	LibraryOption     any
	ConnectOption     any
	FabricPartitionId uint32
)

const (
	SUCCESS Return = ""
	absent  Return = "there is no Fabric Manager"
)

type FabricPartitionList struct {
	NumPartitions uint32
	PartitionInfo []struct {
		PartitionId, IsActive, NumGpus uint32
		GpuInfo                        []struct {
			PhysicalId, NumNvLinksAvailable, MaxNumNvLinks, NvlinkLineRateMBps uint32
			Uuid, PciBusId                                                     []int8
		}
	}
}

func New(...LibraryOption) Interface       { return Interface{} }
func WithLibraryPath(string) LibraryOption { return nil }
func WithUnixSocket(string) ConnectOption  { return nil }
func WithAddress(string) ConnectOption     { return nil }
func WithTimeoutMs(uint32) ConnectOption   { return nil }

func (Interface) Init() Return                              { return absent }
func (Interface) Shutdown() Return                          { return absent }
func (Interface) Connect(...ConnectOption) (Handle, Return) { return Handle{}, absent }

func (Handle) Disconnect() Return                                 { return absent }
func (Handle) ActivateFabricPartition(FabricPartitionId) Return   { return absent }
func (Handle) DeactivateFabricPartition(FabricPartitionId) Return { return absent }
func (Handle) GetSupportedFabricPartitions() (FabricPartitionList, Return) {
	return FabricPartitionList{}, absent
}
