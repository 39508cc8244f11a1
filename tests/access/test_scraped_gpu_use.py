import asyncio
import time

import pytest

from dra_access.gpu_use.held_gpus import gpu_holders
from dra_access.gpu_use.idle_spells import GpuActivity, read_use
from dra_access.gpu_use.prometheus import PrometheusError, PrometheusServer
from dra_prometheus.exporter import Gpu
from dra_prometheus.gpu_pods import decoded, gpu_pod


async def test_a_scraped_pod_is_idle_then_busy_then_without_data_and_at_last_prometheus_is_down(
    prometheus, dcgm_exporter
) -> None:
    dcgm_exporter.gpus.append(gpu := Gpu("GPU-1", "team/notebook"))
    holders = gpu_holders([decoded(gpu_pod("notebook", time.time() - 60))], {}.get, ())

    async def activities() -> list[GpuActivity]:
        try:
            reading = await read_use(
                PrometheusServer(url=prometheus.url).series, holders, time.time(), look_back=60, step=1
            )
        except PrometheusError as error:
            if error.reason != "empty":
                raise
            return [GpuActivity.NO_DATA]
        return [one.activity for one in reading.pods.values()]

    async def until(activity: GpuActivity) -> None:
        async with asyncio.timeout(60):
            while True:
                if await activities() == [activity]:
                    return
                await asyncio.sleep(0.2)

    await until(GpuActivity.IDLE)
    gpu.percent = 40
    await until(GpuActivity.BUSY)
    gpu.percent = None
    await until(GpuActivity.NO_DATA)
    prometheus.stop()
    with pytest.raises(PrometheusError, match="cannot be read: Connection refused"):
        await until(GpuActivity.IDLE)
