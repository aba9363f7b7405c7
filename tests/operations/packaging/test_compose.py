"""Lets Docker Compose resolve docker-compose.yml, and checks that each image is built once.

It starts no container.
"""

import json
import re
from pathlib import Path

from tests.harness.node import require, run

from .compose import resolve

ROOT = Path(__file__).resolve().parents[3]


def test_each_image_is_built_once() -> None:
    services = json.loads(run(["docker-compose", "config", "--format", "json"], ROOT))["services"]
    builders = {name: service["image"] for name, service in services.items() if "build" in service}
    require(len(builders) == len(set(builders.values())) > 0, f"Docker rejects two builds of one tag: {builders}")
    for builder, image in builders.items():
        for name, service in services.items():
            if service["image"] == image and name != builder:
                require(service.get("pull_policy") == "never", f"{name} would look for {image} in a registry")
                require(builder in service["depends_on"], f"{name} does not wait for {builder}")


def test_a_published_image_is_never_built() -> None:
    image = "registry.example.com/quorate:1.0.0"
    services = json.loads(run(["docker-compose", "config", "--format", "json"], ROOT, {"QUORATE_IMAGE": image}))[
        "services"
    ]

    assert [name for name, service in services.items() if service["image"] != image] == ["balancer"]
    assert not any("build" in service for service in services.values())
    assert services["certs"].get("pull_policy") != "never"


def test_the_example_has_every_setting_with_its_default() -> None:
    example = ROOT / ".env.example"
    files = "".join((ROOT / name).read_text() for name in ("docker-compose.yml", "deploy/compose-image.yml"))

    assert set(re.findall(r"^(\w+)=", example.read_text(), re.MULTILINE)) == set(re.findall(r"\$\{(\w+)", files))
    assert resolve(example) == resolve(Path("/dev/null"))
