/* A stand-in for NVML, the library through which NVIDIA's driver sees and partitions its cards.
 *
 * The hardware is the folder $CARDS, so it outlives a restart of the driver, and tests can look at it:
 *
 *     host            a number that makes this machine's UUIDs unique
 *     clique          the number of its NVLink clique, if it is in one
 *     0/model         card 0 is this row of MODELS
 *     0/mig           it is in MIG mode
 *     0/partition-4   a GPU instance begins at its memory slice 4, and has this profile id
 *
 * A GPU instance has its first memory slice as its id, and always one compute instance that fills it.
 * The build adds all other functions of nvml.h, which answer "not supported".
 */
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>

#include "nvml.h"

#define COUNT(array) (sizeof(array) / sizeof(*(array)))
#define ANSWER(target, ...) (*(target) = (__VA_ARGS__), NVML_SUCCESS)

enum { MAX_CARDS = 8, SLICES = 8, WHOLE = SLICES, ABSENT = -1 };

static const struct model {
    const char *name;
    unsigned long long mebibytes;
    int architecture, cuda_major, cuda_minor;
    bool has_mig;
} MODELS[] = {
    {"NVIDIA H100 80GB HBM3", 81559, NVML_DEVICE_ARCH_HOPPER, 9, 0, true},
    {"NVIDIA L4", 23034, NVML_DEVICE_ARCH_ADA, 8, 9, false},
};

/* The H100's profiles. One of `size` memory slices may begin at the first `places` multiples of that size. */
static const struct profile {
    unsigned kind, id, size, places, compute, multiprocessors, copy_engines, decoders, ofa_engines, mebibytes;
} PROFILES[] = {
    {NVML_GPU_INSTANCE_PROFILE_1_SLICE,      19, 1, 7, 1,  16, 1, 1, 0,  9984}, /* 1g.10gb */
    {NVML_GPU_INSTANCE_PROFILE_1_SLICE_REV1, 20, 1, 7, 1,  16, 1, 1, 1,  9984}, /* 1g.10gb+me */
    {NVML_GPU_INSTANCE_PROFILE_1_SLICE_REV2, 15, 2, 4, 1,  26, 1, 1, 0, 20224}, /* 1g.20gb */
    {NVML_GPU_INSTANCE_PROFILE_2_SLICE,      14, 2, 3, 2,  32, 2, 2, 0, 20224}, /* 2g.20gb */
    {NVML_GPU_INSTANCE_PROFILE_3_SLICE,       9, 4, 2, 3,  60, 3, 3, 0, 40576}, /* 3g.40gb */
    {NVML_GPU_INSTANCE_PROFILE_4_SLICE,       5, 4, 1, 4,  64, 4, 4, 0, 40576}, /* 4g.40gb */
    {NVML_GPU_INSTANCE_PROFILE_7_SLICE,       0, 8, 1, 7, 132, 8, 7, 1, 81408}, /* 7g.80gb */
};

/* Handles: every kind points into this table, at a card and a partition's first slice, or WHOLE. */

static char handles[MAX_CARDS][SLICES + 1];

static void *handle_of(int card, int start) { return &handles[card][start]; }
#define CARD(thing) ((int)((char *)(thing).handle - (char *)handles) / (SLICES + 1))
#define START(thing) ((int)((char *)(thing).handle - (char *)handles) % (SLICES + 1))

/* The folder */

static _Thread_local char path[PATH_MAX];
#define PATH(format, ...) (snprintf(path, sizeof path, "%s/" format, getenv("CARDS"), ##__VA_ARGS__), path)
#define PARTITION(card, start) PATH("%d/partition-%d", card, start)

static int load(const char *name) {
    int number;
    FILE *file = fopen(name, "r");
    if (!file) return ABSENT;
    if (fscanf(file, "%d", &number) != 1) number = ABSENT;
    fclose(file);
    return number;
}

static nvmlReturn_t store(const char *name, int number) {
    FILE *file = fopen(name, "w");
    if (!file) return NVML_ERROR_UNKNOWN;
    fprintf(file, "%d", number);
    return fclose(file) ? NVML_ERROR_UNKNOWN : NVML_SUCCESS;
}

static bool has_card(unsigned card) { return card < MAX_CARDS && load(PATH("%u/model", card)) != ABSENT; }
static bool is_in_mig_mode(int card) { return load(PATH("%d/mig", card)) == NVML_DEVICE_MIG_ENABLE; }
static const struct model *model_of(nvmlDevice_t device) { return &MODELS[load(PATH("%d/model", CARD(device)))]; }

static const struct profile *profile_by_id(unsigned id) {
    for (size_t row = 0; row < COUNT(PROFILES); row++)
        if (PROFILES[row].id == id) return &PROFILES[row];
    return NULL;
}

static const struct profile *partition_at(int card, int start) { return profile_by_id(load(PARTITION(card, start))); }

static bool is_free(int card, unsigned start, unsigned size) {
    for (unsigned other = 0; other < start + size; other++) {
        const struct profile *there = partition_at(card, other);
        if (there && other + there->size > start) return false;
    }
    return true;
}

/* The system */

nvmlReturn_t nvmlInit_v2(void) { return getenv("CARDS") ? NVML_SUCCESS : NVML_ERROR_DRIVER_NOT_LOADED; }
nvmlReturn_t nvmlInitWithFlags(unsigned flags) { return nvmlInit_v2(); }
nvmlReturn_t nvmlShutdown(void) { return NVML_SUCCESS; }
nvmlReturn_t nvmlSystemGetCudaDriverVersion(int *version) { return ANSWER(version, 13000); }

nvmlReturn_t nvmlSystemGetDriverVersion(char *version, unsigned length) {
    snprintf(version, length, DRIVER_VERSION);
    return NVML_SUCCESS;
}

const char *nvmlErrorString(nvmlReturn_t result) {
    switch (result) {
    case NVML_ERROR_INSUFFICIENT_RESOURCES: return "the partition overlaps another";
    case NVML_ERROR_INVALID_ARGUMENT: return "invalid argument";
    case NVML_ERROR_NOT_FOUND: return "not found";
    case NVML_ERROR_NOT_SUPPORTED: return "not supported";
    default: return "unknown error";
    }
}

/* Cards */

nvmlReturn_t nvmlDeviceGetCount_v2(unsigned *count) {
    for (*count = 0; has_card(*count);) ++*count;
    return NVML_SUCCESS;
}

nvmlReturn_t nvmlDeviceGetHandleByIndex_v2(unsigned index, nvmlDevice_t *device) {
    return has_card(index) ? ANSWER(&device->handle, handle_of(index, WHOLE)) : NVML_ERROR_INVALID_ARGUMENT;
}

nvmlReturn_t nvmlDeviceGetUUID(nvmlDevice_t device, char *uuid, unsigned length) {
    const char *kind = START(device) == WHOLE ? "GPU" : "MIG";
    snprintf(uuid, length, "%s-%08d-%04d-4000-8000-%012d", kind, CARD(device), START(device), load(PATH("host")));
    return NVML_SUCCESS;
}

nvmlReturn_t nvmlDeviceGetHandleByUUID(const char *uuid, nvmlDevice_t *device) {
    unsigned card;
    return sscanf(uuid, "GPU-%u", &card) == 1 ? nvmlDeviceGetHandleByIndex_v2(card, device) : NVML_ERROR_NOT_FOUND;
}

nvmlReturn_t nvmlDeviceGetIndex(nvmlDevice_t device, unsigned *index) { return ANSWER(index, CARD(device)); }
nvmlReturn_t nvmlDeviceGetMinorNumber(nvmlDevice_t device, unsigned *minor) { return ANSWER(minor, CARD(device)); }
nvmlReturn_t nvmlDeviceGetBrand(nvmlDevice_t device, nvmlBrandType_t *type) { return ANSWER(type, NVML_BRAND_NVIDIA); }

nvmlReturn_t nvmlDeviceGetName(nvmlDevice_t device, char *name, unsigned length) {
    snprintf(name, length, "%s", model_of(device)->name);
    return NVML_SUCCESS;
}

nvmlReturn_t nvmlDeviceGetArchitecture(nvmlDevice_t device, nvmlDeviceArchitecture_t *architecture) {
    return ANSWER(architecture, model_of(device)->architecture);
}

nvmlReturn_t nvmlDeviceGetCudaComputeCapability(nvmlDevice_t device, int *major, int *minor) {
    *major = model_of(device)->cuda_major;
    return ANSWER(minor, model_of(device)->cuda_minor);
}

nvmlReturn_t nvmlDeviceGetMemoryInfo(nvmlDevice_t device, nvmlMemory_t *memory) {
    return ANSWER(memory, (nvmlMemory_t){.total = model_of(device)->mebibytes << 20});
}

nvmlReturn_t nvmlDeviceGetVirtualizationMode(nvmlDevice_t device, nvmlGpuVirtualizationMode_t *mode) {
    return ANSWER(mode, NVML_GPU_VIRTUALIZATION_MODE_NONE);
}

nvmlReturn_t nvmlDeviceGetPciInfo_v3(nvmlDevice_t device, nvmlPciInfo_t *pci) {
    *pci = (nvmlPciInfo_t){.bus = 0x10 + CARD(device)};
    snprintf(pci->busId, sizeof pci->busId, "00000000:%02X:00.0", pci->bus);
    return NVML_SUCCESS;
}

nvmlReturn_t nvmlDeviceGetGpuFabricInfo(nvmlDevice_t device, nvmlGpuFabricInfo_t *info) {
    int clique = load(PATH("clique"));
    if (clique == ABSENT) return NVML_ERROR_NOT_SUPPORTED;
    *info = (nvmlGpuFabricInfo_t){.clusterUuid = {1}, .cliqueId = clique, .state = NVML_GPU_FABRIC_STATE_COMPLETED};
    return NVML_SUCCESS;
}

/* MIG mode and profiles */

nvmlReturn_t nvmlDeviceGetMigMode(nvmlDevice_t device, unsigned *current, unsigned *pending) {
    if (!model_of(device)->has_mig) return NVML_ERROR_NOT_SUPPORTED;
    *current = *pending = is_in_mig_mode(CARD(device));
    return NVML_SUCCESS;
}

/* The driver asks to leave MIG mode after it destroys any partition. A card that has others ignores that. */
nvmlReturn_t nvmlDeviceSetMigMode(nvmlDevice_t device, unsigned mode, nvmlReturn_t *activation) {
    *activation = NVML_SUCCESS;
    return is_free(CARD(device), 0, SLICES) ? store(PATH("%d/mig", CARD(device)), mode) : NVML_SUCCESS;
}

nvmlReturn_t nvmlDeviceGetGpuInstanceProfileInfo(nvmlDevice_t device, unsigned kind,
                                                 nvmlGpuInstanceProfileInfo_t *info) {
    for (const struct profile *one = PROFILES; one < PROFILES + COUNT(PROFILES); one++)
        if (one->kind == kind && model_of(device)->has_mig)
            return ANSWER(info, (nvmlGpuInstanceProfileInfo_t){
                .id = one->id,
                .sliceCount = one->compute,
                .instanceCount = one->places,
                .multiprocessorCount = one->multiprocessors,
                .copyEngineCount = one->copy_engines,
                .decoderCount = one->decoders,
                .jpegCount = one->decoders,
                .ofaCount = one->ofa_engines,
                .memorySizeMB = one->mebibytes,
            });
    return NVML_ERROR_NOT_SUPPORTED;
}

nvmlReturn_t nvmlDeviceGetGpuInstancePossiblePlacements_v2(nvmlDevice_t device, unsigned id,
                                                           nvmlGpuInstancePlacement_t *placements, unsigned *count) {
    const struct profile *profile = profile_by_id(id);
    if (!profile) return NVML_ERROR_INVALID_ARGUMENT;
    for (unsigned place = 0; placements && place < profile->places; place++)
        placements[place] = (nvmlGpuInstancePlacement_t){.start = place * profile->size, .size = profile->size};
    return ANSWER(count, profile->places);
}

/* GPU instances */

nvmlReturn_t nvmlDeviceCreateGpuInstanceWithPlacement(nvmlDevice_t device, unsigned id,
                                                      const nvmlGpuInstancePlacement_t *at,
                                                      nvmlGpuInstance_t *instance) {
    const struct profile *profile = profile_by_id(id);
    if (!is_in_mig_mode(CARD(device))) return NVML_ERROR_NOT_SUPPORTED;
    if (!profile || at->size != profile->size || at->start % at->size || at->start / at->size >= profile->places)
        return NVML_ERROR_INVALID_ARGUMENT;
    if (!is_free(CARD(device), at->start, at->size)) return NVML_ERROR_INSUFFICIENT_RESOURCES;
    instance->handle = handle_of(CARD(device), at->start);
    return store(PARTITION(CARD(device), at->start), id);
}

nvmlReturn_t nvmlDeviceGetGpuInstanceById(nvmlDevice_t device, unsigned id, nvmlGpuInstance_t *instance) {
    if (!partition_at(CARD(device), id)) return NVML_ERROR_NOT_FOUND;
    return ANSWER(&instance->handle, handle_of(CARD(device), id));
}

nvmlReturn_t nvmlGpuInstanceGetInfo(nvmlGpuInstance_t instance, nvmlGpuInstanceInfo_t *info) {
    const struct profile *profile = partition_at(CARD(instance), START(instance));
    if (!profile) return NVML_ERROR_INVALID_ARGUMENT;
    return ANSWER(info, (nvmlGpuInstanceInfo_t){
        .device = {handle_of(CARD(instance), WHOLE)},
        .id = START(instance),
        .profileId = profile->id,
        .placement = {.start = START(instance), .size = profile->size},
    });
}

nvmlReturn_t nvmlGpuInstanceDestroy(nvmlGpuInstance_t instance) {
    return remove(PARTITION(CARD(instance), START(instance))) ? NVML_ERROR_INVALID_ARGUMENT : NVML_SUCCESS;
}

/* Compute instances: id and profile are always 0. */

nvmlReturn_t nvmlGpuInstanceGetComputeInstanceProfileInfo(nvmlGpuInstance_t instance, unsigned kind, unsigned engines,
                                                          nvmlComputeInstanceProfileInfo_t *info) {
    return ANSWER(info, (nvmlComputeInstanceProfileInfo_t){.instanceCount = 1});
}

nvmlReturn_t nvmlGpuInstanceCreateComputeInstance(nvmlGpuInstance_t instance, unsigned id, nvmlComputeInstance_t *one) {
    return ANSWER(&one->handle, (void *)instance.handle);
}

nvmlReturn_t nvmlGpuInstanceGetComputeInstanceById(nvmlGpuInstance_t instance, unsigned id, nvmlComputeInstance_t *one) {
    return ANSWER(&one->handle, (void *)instance.handle);
}

nvmlReturn_t nvmlComputeInstanceGetInfo_v2(nvmlComputeInstance_t one, nvmlComputeInstanceInfo_t *info) {
    void *partition = one.handle;
    return ANSWER(info, (nvmlComputeInstanceInfo_t){.device = {partition}, .gpuInstance = {partition}});
}

nvmlReturn_t nvmlComputeInstanceDestroy(nvmlComputeInstance_t one) { return NVML_SUCCESS; }

/* Partitions as devices */

nvmlReturn_t nvmlDeviceGetMaxMigDeviceCount(nvmlDevice_t device, unsigned *count) { return ANSWER(count, SLICES - 1); }
nvmlReturn_t nvmlDeviceIsMigDeviceHandle(nvmlDevice_t device, unsigned *is) { return ANSWER(is, START(device) != WHOLE); }
nvmlReturn_t nvmlDeviceGetGpuInstanceId(nvmlDevice_t device, unsigned *id) { return ANSWER(id, START(device)); }
nvmlReturn_t nvmlDeviceGetComputeInstanceId(nvmlDevice_t device, unsigned *id) { return ANSWER(id, 0); }

nvmlReturn_t nvmlDeviceGetMigDeviceHandleByIndex(nvmlDevice_t device, unsigned index, nvmlDevice_t *partition) {
    if (!partition_at(CARD(device), index)) return NVML_ERROR_NOT_FOUND;
    return ANSWER(&partition->handle, handle_of(CARD(device), index));
}
