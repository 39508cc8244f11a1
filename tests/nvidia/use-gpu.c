/* Takes nine tenths of the memory of every card that CUDA shows, runs a kernel on it, and keeps it until standard input
 * ends. With GPU_PORTION it takes nine tenths of that part. So a handover that comes too early fails an allocation.
 *
 *     gcc -std=gnu2x -o use-gpu use-gpu.c -ldl && ./use-gpu </dev/null
 *
 * It prints each card's UUID and the MiB that it took, and then closes its output. A failure is one line on standard
 * error. The driver's library is loaded at run time and compiles the kernel, so no CUDA toolkit is needed.
 */
#include <dlfcn.h>
#include <err.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include "cuda-driver.h"

constexpr unsigned THREADS = 256;

/* Thread N writes N + 1 at the end of the Nth stride. The driver compiles PTX for any card that is newer. */
static const char KERNEL[] = ".version 6.0\n"
                             ".target sm_50\n"
                             ".address_size 64\n"
                             ".visible .entry mark(.param .u64 memory, .param .u64 stride) {\n"
                             "    .reg .u32 %number;\n"
                             "    .reg .u64 %base, %step, %count, %end;\n"
                             "    ld.param.u64 %base, [memory];\n"
                             "    ld.param.u64 %step, [stride];\n"
                             "    cvta.to.global.u64 %base, %base;\n"
                             "    mov.u32 %number, %tid.x;\n"
                             "    add.u32 %number, %number, 1;\n"
                             "    cvt.u64.u32 %count, %number;\n"
                             "    mad.lo.u64 %end, %count, %step, %base;\n"
                             "    st.global.u32 [%end+-4], %number;\n"
                             "    ret;\n"
                             "}\n";

static void *library;

static void *find(const char *name) {
    void *function = dlsym(library, name);
    if (!function) errx(EXIT_FAILURE, "%s", dlerror());
    return function;
}

#define CALL(function, ...) ((typeof(function) *)find(#function))(__VA_ARGS__)
#define MUST(function, ...) check(#function, CALL(function, __VA_ARGS__))

static void check(const char *function, CUresult result) {
    if (result == CUDA_SUCCESS) return;
    const char *name = nullptr;
    CALL(cuGetErrorName, result, &name);
    errx(EXIT_FAILURE, "%s: %s (%d)", function, name ? name : "unknown error", result);
}

static double read_portion() {
    const char *text = getenv("GPU_PORTION");
    if (!text) return 1;
    char *rest;
    double portion = strtod(text, &rest);
    if (*rest || !(portion > 0 && portion <= 1)) errx(EXIT_FAILURE, "GPU_PORTION is not above 0 and up to 1: %s", text);
    return portion;
}

static void run_kernel(CUdeviceptr memory, uint64_t stride) {
    CUmodule module;
    CUfunction mark;
    MUST(cuModuleLoadData, &module, KERNEL);
    MUST(cuModuleGetFunction, &mark, module, "mark");
    MUST(cuLaunchKernel, mark, 1, 1, 1, THREADS, 1, 1, 0, nullptr, (void *[]){&memory, &stride}, nullptr);
    MUST(cuCtxSynchronize);
    for (uint32_t number = 1, found; number <= THREADS; number++) {
        MUST(cuMemcpyDtoH_v2, &found, memory + number * stride - sizeof found, sizeof found);
        if (found != number) errx(EXIT_FAILURE, "the kernel wrote %u in place of %u", found, number);
    }
}

static void print_uuid(CUdevice card) {
    CUuuid uuid;
    MUST(cuDeviceGetUuid_v2, &uuid, card);
    printf("GPU");
    for (int at = 0; at < 16; at++) {
        bool begins_group = at == 0 || at == 4 || at == 6 || at == 8 || at == 10;
        printf("%s%02x", begins_group ? "-" : "", (unsigned char)uuid.bytes[at]);
    }
}

static void use(int ordinal, double portion) {
    CUdevice card;
    CUcontext context;
    CUdeviceptr memory;
    size_t total;
    MUST(cuDeviceGet, &card, ordinal);
    MUST(cuDevicePrimaryCtxRetain, &context, card);
    MUST(cuCtxSetCurrent, context);
    MUST(cuDeviceTotalMem_v2, &total, card);
    size_t mebibytes = 0.9 * portion * (total >> 20);
    MUST(cuMemAlloc_v2, &memory, mebibytes << 20);
    run_kernel(memory, (mebibytes << 20) / THREADS);
    print_uuid(card);
    printf(" %zu MiB\n", mebibytes);
}

int main() {
    double portion = read_portion();
    if (!(library = dlopen("libcuda.so.1", RTLD_NOW))) errx(EXIT_FAILURE, "%s", dlerror());
    int count;
    MUST(cuInit, 0);
    MUST(cuDeviceGetCount, &count);
    for (int ordinal = 0; ordinal < count; ordinal++) use(ordinal, portion);
    /* Whoever reads the output to its end knows that the memory is taken. */
    if (!freopen("/dev/null", "w", stdout) || !freopen("/dev/null", "w", stderr)) return EXIT_FAILURE;
    while (getchar() != EOF) {}
}
