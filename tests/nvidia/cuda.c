/* A stand-in for CUDA's driver library, on the cards of nvml.c. It has what use-gpu.c calls.
 *
 * A process sees the cards whose device nodes it has. An allocation is a lock on a range of the file `memory` in the
 * card's folder, so all containers share one card's memory, and it is free again when its process has ended.
 * No PTX is compiled: a launch does on the CPU what the only kernel would do.
 */
#include <fcntl.h>
#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "cuda-driver.h"
#include "nvml.h"

static CUdevice visible[8], current;
static int visible_count;

static nvmlDevice_t device_of(CUdevice card) {
    nvmlDevice_t device;
    nvmlDeviceGetHandleByIndex_v2(card, &device);
    return device;
}

CUresult cuInit(unsigned) {
    setenv("CARDS", CARDS_IN_CONTAINER, true);
    for (CUdevice card = 0; card < (int)(sizeof visible / sizeof *visible); card++) {
        char node[PATH_MAX];
        snprintf(node, sizeof node, "/dev/nvidia%d", card);
        if (access(node, R_OK | W_OK) == 0) visible[visible_count++] = card;
    }
    return visible_count && access("/dev/nvidiactl", R_OK | W_OK) == 0 ? CUDA_SUCCESS : CUDA_ERROR_NO_DEVICE;
}

CUresult cuGetErrorName(CUresult result, const char **name) {
    switch (result) {
    case CUDA_ERROR_OUT_OF_MEMORY: *name = "CUDA_ERROR_OUT_OF_MEMORY"; break;
    case CUDA_ERROR_NO_DEVICE: *name = "CUDA_ERROR_NO_DEVICE"; break;
    default: *name = "CUDA_ERROR_UNKNOWN";
    }
    return CUDA_SUCCESS;
}

/* Cards and contexts */

CUresult cuDeviceGetCount(int *count) { return *count = visible_count, CUDA_SUCCESS; }
CUresult cuDeviceGet(CUdevice *card, int ordinal) { return *card = visible[ordinal], CUDA_SUCCESS; }
CUresult cuCtxSetCurrent(CUcontext context) { return current = (intptr_t)context, CUDA_SUCCESS; }
CUresult cuCtxSynchronize() { return CUDA_SUCCESS; }

CUresult cuDevicePrimaryCtxRetain(CUcontext *context, CUdevice card) {
    return *context = (CUcontext)(intptr_t)card, CUDA_SUCCESS;
}

CUresult cuDeviceGetUuid_v2(CUuuid *uuid, CUdevice card) {
    char text[NVML_DEVICE_UUID_V2_BUFFER_SIZE], *digits = text + strlen("GPU");
    nvmlDeviceGetUUID(device_of(card), text, sizeof text);
    for (size_t at = 0; at < sizeof uuid->bytes; at++, digits += 2) {
        digits += *digits == '-';
        if (sscanf(digits, "%2hhx", (unsigned char *)&uuid->bytes[at]) != 1) return CUDA_ERROR_UNKNOWN;
    }
    return CUDA_SUCCESS;
}

/* Memory */

CUresult cuDeviceTotalMem_v2(size_t *bytes, CUdevice card) {
    nvmlMemory_t memory;
    nvmlDeviceGetMemoryInfo(device_of(card), &memory);
    return *bytes = memory.total, CUDA_SUCCESS;
}

/* Takes the first range that is free. */
static CUresult lock_range(int file, size_t bytes, size_t total) {
    for (size_t start = 0; start + bytes <= total;) {
        struct flock range = {.l_type = F_WRLCK, .l_start = start, .l_len = bytes};
        if (fcntl(file, F_SETLK, &range) == 0) return CUDA_SUCCESS;
        if (fcntl(file, F_GETLK, &range) != 0) return CUDA_ERROR_UNKNOWN;
        if (range.l_type != F_UNLCK) start = range.l_start + range.l_len;
    }
    return CUDA_ERROR_OUT_OF_MEMORY;
}

CUresult cuMemAlloc_v2(CUdeviceptr *memory, size_t bytes) {
    char path[PATH_MAX];
    size_t total;
    snprintf(path, sizeof path, CARDS_IN_CONTAINER "/%d/memory", current);
    cuDeviceTotalMem_v2(&total, current);
    CUresult result = lock_range(open(path, O_RDWR | O_CREAT, 0644), bytes, total);
    if (result != CUDA_SUCCESS) return result;
    /* Only the pages that the kernel writes take any of the machine's memory, so they must not be huge ones. */
    void *pages = mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (pages == MAP_FAILED) return CUDA_ERROR_UNKNOWN;
    madvise(pages, bytes, MADV_NOHUGEPAGE);
    return *memory = (uintptr_t)pages, CUDA_SUCCESS;
}

CUresult cuMemcpyDtoH_v2(void *target, CUdeviceptr source, size_t bytes) {
    return memcpy(target, (void *)source, bytes), CUDA_SUCCESS;
}

/* The kernel */

CUresult cuModuleLoadData(CUmodule *, const void *) { return CUDA_SUCCESS; }
CUresult cuModuleGetFunction(CUfunction *, CUmodule, const char *) { return CUDA_SUCCESS; }

CUresult cuLaunchKernel(CUfunction, unsigned, unsigned, unsigned, unsigned threads, unsigned, unsigned, unsigned,
                        CUstream, void **parameters, void **) {
    CUdeviceptr memory = *(CUdeviceptr *)parameters[0];
    uint64_t stride = *(uint64_t *)parameters[1];
    for (uint32_t number = 1; number <= threads; number++) ((uint32_t *)(memory + number * stride))[-1] = number;
    return CUDA_SUCCESS;
}
