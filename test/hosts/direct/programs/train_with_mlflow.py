"""Trains with data loaders, and logs each step. It then only evaluates, until there is a file `end`."""
import hashlib
import itertools
import os
import time

import mlflow  # type: ignore
import torch  # type: ignore

torch.manual_seed(1)
inputs = torch.randn(2048, 16)
data = torch.utils.data.TensorDataset(inputs, inputs.sum(1, keepdim=True))
loader = torch.utils.data.DataLoader(data, 64, shuffle=True, num_workers=2, persistent_workers=True)
model = torch.nn.Sequential(torch.nn.Linear(16, 32), torch.nn.ReLU(), torch.nn.Linear(32, 1))
optimizer = torch.optim.Adam(model.parameters())
steps = itertools.count()


def run_epoch(learns):
    for x, y in loader:
        loss = torch.nn.functional.mse_loss(model(x), y)
        if learns:
            optimizer.zero_grad()
            loss.backward()
            optimizer.step()
        mlflow.log_metric("loss", loss.item(), step=next(steps))
        if not os.path.exists("end"):
            time.sleep(0.3)  # a larger model's step


with mlflow.start_run():
    with open("begun", "a") as begun:
        print(file=begun)
    for _ in range(8):
        run_epoch(learns=True)
    while not os.path.exists("end"):
        run_epoch(learns=False)
weights = b"".join(one.detach().numpy().tobytes() for one in model.parameters())
with open("result", "w") as result:
    print(hashlib.sha256(weights).hexdigest(), file=result)
