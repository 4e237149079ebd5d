"""Trains with PyTorch Lightning, which saves and requeues itself at SIGUSR1. It dawdles in its first two runs."""
import os
import time

import pytorch_lightning as lightning  # type: ignore[import]
import torch  # type: ignore[import]


class Model(lightning.LightningModule):
    def __init__(self):
        super().__init__()
        self.weight = torch.nn.Parameter(torch.zeros(1))

    def configure_optimizers(self):
        return torch.optim.SGD(self.parameters(), 1)

    def on_train_start(self):
        print("begins at", self.global_step, flush=True)

    def training_step(self, batch):
        if int(os.environ.get("SSI_RESTART_COUNT", 2)) < 2:
            time.sleep(1)
        return -self.weight * batch


model = Model()
trainer = lightning.Trainer(max_steps=300, enable_progress_bar=False, enable_model_summary=False)
trainer.fit(model, torch.utils.data.DataLoader(torch.ones(999), num_workers=2))
print("weight", int(model.weight))
