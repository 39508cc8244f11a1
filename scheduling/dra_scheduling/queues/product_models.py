"""Which products are which of the Queues' models, so that a bill has one name for hours with and without a model."""

from collections.abc import Iterable

from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.model.crds.device_usage import ProductModels


def counted_as(product: str, name: str, defined: Iterable[str]) -> ProductModels:
    """Return that GPUs of the product count under this name: a model, `a+b`, or nothing for none of those `defined`."""
    return ProductModels(product, (name,) if name else (), tuple(sorted(set(defined) - set(name.split("+")))))


def united(products: Iterable[ProductModels]) -> tuple[ProductModels, ...]:
    """Return one entry for each product."""
    return tuple(
        ProductModels(
            name,
            tuple(sorted({model for one in same for model in one.counted_as})),
            tuple(sorted({model for one in same for model in one.outside})),
        )
        for name, same in sorted(grouped_by(products, lambda one: one.name).items())
    )


def models_by_product(products: Iterable[ProductModels]) -> dict[str, str]:
    """Return the model of each product whose GPUs were all of that model, whenever it was defined."""
    return {
        one.name: one.counted_as[0]
        for one in united(products)
        if len(one.counted_as) == 1 and set(one.counted_as[0].split("+")).isdisjoint(one.outside)
    }
